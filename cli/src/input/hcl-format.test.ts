import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatHcl, HclSyntaxError } from './hcl-format.ts';

const UGLY = `

# what a reader may do
path   "secret/*"   { # why
capabilities=["read",
"list"] // both
  min_wrapping_ttl   =    "1s"  # at least
  max_wrapping_ttl   =    "100s"# at most
}


path "a" { capabilities = ["deny"] } path "b" { capabilities = [ "read","list" ], } # tail
path "c" {}
path "d" { }
# stands alone

/* long
 comment */
path "e" {

    x = "a # b { = }"
    inner = { long_name = <<EOT
  kept as { it is
EOT
    y = 1 }
    list = [
      "one", # 1
      "three", # 3
      # about two
      "two", "four" ]
    # last

}
`;

const NICE = `# what a reader may do
path "secret/*" {
  # why
  capabilities = [
    "read",
    "list",
  ] // both

  min_wrapping_ttl = "1s"   # at least
  max_wrapping_ttl = "100s" # at most
}

path "a" {
  capabilities = ["deny"]
}

path "b" {
  capabilities = ["read", "list"]
} # tail

path "c" {}
path "d" {}

# stands alone

/* long
 comment */
path "e" {
  x = "a # b { = }"

  inner = {
    long_name = <<EOT
  kept as { it is
EOT

    y = 1
  }

  list = [
    "one",   # 1
    "three", # 3

    # about two
    "two",

    "four",
  ]

  # last
}
`;

test('a policy gets the usual form', () => assert.equal(formatHcl(UGLY), NICE));

test('the usual form stays as it is', () => assert.equal(formatHcl(NICE), NICE));

for (const [name, text] of [
  ['an open block', 'path "a" {'],
  ['a bracket too many', 'path "a" { }\n}'],
  ['an open quote', 'path "a {\n}'],
  ['JSON', '{ "path": { "a": { "capabilities": ["read"] } } }'],
  ['a name without a value', 'path "a" { x\n y = 1 }'],
  ['an open here-document', 'x = <<EOT\nabc'],
] as const) {
  test(`${name} is refused`, () => assert.throws(() => formatHcl(text), HclSyntaxError));
}

test('an invisible character that breaks the syntax is named', () => {
  assert.throws(() => formatHcl('path "a" {\n  \u200b capabilities = []\n}'), /At 2:1: .*U\+200B/);
});

#!/bin/sh
# Starts what the container was asked for, in the ways of the image of Vault:
#   server ...            a server with the settings in /vault/config
#   -config=... and the like, or a command such as `status`: the same with "vault" before it
#   anything else         that program
# VAULT_LOCAL_CONFIG holds settings as JSON or HCL. SKIP_CHOWN and SKIP_SETCAP ask for nothing here: a container that runs
# as an ordinary user changes no owners, and the server locks no memory.
set -e

# address_on INTERFACE URL: the URL with the IPv4 address of that interface as its host.
address_on() {
  "$(dirname "$(readlink -f "$0")")"/../node_modules/node-linux-*/bin/node -e '
    const [name, url] = process.argv.slice(1);
    const found = os.networkInterfaces()[name]?.find(({ family }) => family === "IPv4");
    if (found === undefined) {
      console.error(`The container has no interface ${name} with an IPv4 address.`);
      process.exit(1);
    }
    console.log(url.replace(/:\/\/[^:/]*/, `://${found.address}`));' "$1" "$2"
}
if [ -n "$VAULT_REDIRECT_INTERFACE" ] && [ -z "$VAULT_API_ADDR" ]; then
  VAULT_API_ADDR=$(address_on "$VAULT_REDIRECT_INTERFACE" "${VAULT_REDIRECT_ADDR:-http://0.0.0.0:8200}")
  export VAULT_API_ADDR
fi
if [ -n "$VAULT_CLUSTER_INTERFACE" ]; then
  VAULT_CLUSTER_ADDR=$(address_on "$VAULT_CLUSTER_INTERFACE" "${VAULT_CLUSTER_ADDR:-https://0.0.0.0:8201}")
  export VAULT_CLUSTER_ADDR
fi

config=${VAULT_CONFIG_DIR:-/vault/config}
if [ -n "$VAULT_LOCAL_CONFIG" ]; then
  case $VAULT_LOCAL_CONFIG in
    [{]*) file=$config/local.json ;;
    *) file=$config/local.hcl ;;
  esac
  printf '%s\n' "$VAULT_LOCAL_CONFIG" >"$file"
fi

case ${1:-} in
  -*) set -- vault "$@" ;;
esac
if [ "${1:-}" = server ]; then
  shift
  set -- vault server "-config=$config" \
    "-dev-root-token-id=$VAULT_DEV_ROOT_TOKEN_ID" \
    "-dev-listen-address=${VAULT_DEV_LISTEN_ADDRESS:-0.0.0.0:8200}" "$@"
elif [ "${1:-}" != vault ] && vault "${1:-}" -help >/dev/null 2>&1; then
  set -- vault "$@"
fi

# Started as root, the server becomes the user that owns its folders.
if [ "$(id -u)" = 0 ] && [ "$1" = vault ]; then
  if [ -z "$SKIP_CHOWN" ]; then
    # Settings and certificates are often mounted read-only.
    chown -R vault:vault /vault || echo "Some files below /vault keep their owner; starting anyway." >&2
  fi
  set -- /usr/bin/setpriv --reuid=vault --regid=vault --clear-groups "$@"
fi
exec "$@"

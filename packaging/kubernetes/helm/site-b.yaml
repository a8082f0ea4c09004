# The second cluster of a DR pair, with a key in another region. Any other seal type works too.
site: site-b

server:
  ha:
    # The address of this site's service vault-active.
    apiAddr: https://vault.site-b.example.com:8200
  extraEnvironmentVars:
    VAULT_SEAL_TYPE: awskms
    VAULT_AWSKMS_SEAL_KEY_ID: alias/holdfast-site-b
    AWS_REGION: eu-west-1
  serviceAccount:
    annotations:
      eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/holdfast-site-b

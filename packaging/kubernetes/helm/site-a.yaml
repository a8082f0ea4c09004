# The first cluster of a DR pair, with a key in AWS KMS. Each site has its own seal, so neither depends on the other's region.
site: site-a

server:
  ha:
    # The address of this site's service vault-active.
    apiAddr: https://vault.site-a.example.com:8200
  extraEnvironmentVars:
    VAULT_SEAL_TYPE: awskms
    VAULT_AWSKMS_SEAL_KEY_ID: alias/holdfast-site-a
    AWS_REGION: eu-central-1
  serviceAccount:
    annotations:
      eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/holdfast-site-a

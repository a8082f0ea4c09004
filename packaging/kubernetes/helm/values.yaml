# The values of HashiCorp's Helm chart that all sites share. The deployment generator adds the image, the address, the paths, the number of
# replicas and the server's configuration. docs/kubernetes.md has the commands.
global:
  tlsDisable: false

injector:
  enabled: false

server:
  # The chart's hook waits 5 s before SIGTERM, and the server drains requests for up to 10 s.
  terminationGracePeriodSeconds: 60

  # The production size of docs/performance.md.
  resources:
    requests: { cpu: 2, memory: 4Gi }
  dataStorage:
    size: 20Gi

  service:
    # The manifest in helm/services/ defines vault-active. The chart could make it a load balancer only together with the service vault.
    active:
      enabled: false
    standby:
      enabled: false

  # The secret holds the files of nodes/ADDRESS and secrets/nodes/ADDRESS.
  volumes:
    - name: files
      secret: { secretName: holdfast-files, defaultMode: 0440 }
    # The pod of `helm test` is not in the group that may read those.
    - name: ca
      secret: { secretName: holdfast-files, items: [{ key: ca.pem, path: ca.pem }] }
  volumeMounts:
    - { name: ca, mountPath: /vault/ca, readOnly: true }
  extraEnvironmentVars:
    VAULT_CACERT: /vault/ca/ca.pem
    SSL_CERT_FILE: /vault/ca/ca.pem

  # Ready means unsealed, also on a DR secondary. Unlike the chart's default, this starts no process.
  readinessProbe:
    path: /v1/sys/health?standbyok=true&perfstandbyok=true&drsecondarycode=200

  ha:
    enabled: true
    raft:
      enabled: true
      setNodeId: true

# The values of HashiCorp's Helm chart that all sites share. The deployment generator adds the image, the address, the paths, the number of
# replicas and the server's configuration. docs/kubernetes.md has the commands.
global:
  tlsDisable: false

injector:
  enabled: false

server:
  # A pod that is being deleted leaves its services at once, so the active one must hand over at once.
  preStopSleepSeconds: 0
  # The server first lets its requests and its calls to other systems finish.
  terminationGracePeriodSeconds: 60

  # A changed image or configuration replaces one pod at a time, each when the last one is ready.
  updateStrategyType: RollingUpdate
  includeConfigAnnotation: true

  # The production size of docs/performance.md.
  resources:
    requests: { cpu: 2, memory: 4Gi }
  dataStorage:
    size: 20Gi

  # The manifest in helm/services/ has this binding, under a name that no other site has.
  authDelegator:
    enabled: false

  service:
    publishNotReadyAddresses: false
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

  # Ready means that the pod serves or can take over, also on a DR secondary. The other parameters are for an earlier image.
  readinessProbe:
    path: /v1/sys/health?ready=true&standbyok=true&perfstandbyok=true&drsecondarycode=200
    initialDelaySeconds: 1
    periodSeconds: 1
    timeoutSeconds: 2
    failureThreshold: 2

  # Only a server that gives no response for 30 s is restarted. A restart helps in none of the states that it can report.
  livenessProbe:
    enabled: true
    path: /v1/sys/health?standbycode=200&performancestandbycode=200&drsecondarycode=200&sealedcode=200&uninitcode=200&haunhealthycode=200&removedcode=200
    initialDelaySeconds: 30
    periodSeconds: 5
    timeoutSeconds: 5
    failureThreshold: 6

  ha:
    enabled: true
    raft:
      enabled: true
      setNodeId: true

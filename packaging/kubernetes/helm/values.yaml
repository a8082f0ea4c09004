# The values of HashiCorp's Helm chart that all sites share. The deployment generator adds the image, the address, the number of
# replicas and the server's configuration. docs/kubernetes.md has the commands.
global:
  tlsDisable: false

injector:
  enabled: false

server:
  # The chart's hook waits 5 s before SIGTERM, and the server drains requests for up to 10 s.
  terminationGracePeriodSeconds: 30

  resources:
    requests: { cpu: 500m, memory: 1Gi }

  # The other site connects to ports 8200 and 8201 of the service vault-active. Without these annotations a cloud gives the load
  # balancers public addresses, where anyone could initialize the new cluster.
  service:
    type: LoadBalancer
    # Keeps HAProxy's address, from which alone the servers accept the PROXY protocol.
    externalTrafficPolicy: Local
    # A pod is not ready before it is initialized.
    publishNotReadyAddresses: true
    annotations:
      service.beta.kubernetes.io/aws-load-balancer-internal: "true"
      service.beta.kubernetes.io/azure-load-balancer-internal: "true"
      networking.gke.io/load-balancer-type: Internal
    standby:
      enabled: false

  # The secret holds the files of nodes/ADDRESS and secrets/nodes/ADDRESS.
  volumes:
    - name: tls
      secret: { secretName: vault-tls }
  volumeMounts:
    - { name: tls, mountPath: /vault/tls, readOnly: true }
  extraEnvironmentVars:
    VAULT_CACERT: /vault/tls/ca.pem
    NODE_EXTRA_CA_CERTS: /vault/tls/ca.pem

  # Ready means unsealed, also on a DR secondary. Unlike the chart's default, this starts no process.
  readinessProbe:
    path: /v1/sys/health?standbyok=true&perfstandbyok=true&drsecondarycode=200

  ha:
    enabled: true
    raft:
      enabled: true
      setNodeId: true

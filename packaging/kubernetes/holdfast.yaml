# A Holdfast cluster of three nodes on the database of database.yaml.
#
#   kubectl create secret tls holdfast-tls --cert=tls.pem --key=tls-key.pem
#   kubectl apply -f database.yaml -f holdfast.yaml
#   kubectl exec -ti holdfast-0 -- holdfast operator init
#   kubectl exec -ti holdfast-0 -- holdfast operator unseal       # and the others, each with as many keys as are asked for
#
# The certificate is for holdfast, *.holdfast-internal, localhost and the address by which clients outside reach the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: holdfast
data:
  holdfast.hcl: |
    # Its address is in VAULT_PG_CONNECTION_URL.
    storage "postgresql" {
      ha_enabled = "true"
    }

    listener "tcp" {
      address       = "[::]:8200"
      tls_cert_file = "/vault/tls/tls.crt"
      tls_key_file  = "/vault/tls/tls.key"

      tls_auto_reload = true
    }

    ui = true
---
# The service for clients. Any unsealed node accepts requests: a standby node forwards them to the active node.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels: { app: holdfast }
spec:
  selector: { app: holdfast }
  ports:
    - { name: https, port: 8200 }
---
# The headless service, for node-to-node traffic and for reaching a single node, sealed or not.
apiVersion: v1
kind: Service
metadata:
  name: holdfast-internal
  labels: { app: holdfast }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: holdfast }
  ports:
    - { name: https, port: 8200 }
    - { name: https-internal, port: 8201 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: holdfast }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: { app: holdfast }
spec:
  serviceName: holdfast-internal
  replicas: 3
  podManagementPolicy: Parallel
  # An update replaces one node at a time and waits until that is unsealed.
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: holdfast }
  template:
    metadata:
      labels: { app: holdfast }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: holdfast }
      containers:
        - name: holdfast
          # Made by `npm run release` and `docker build`; put the name in your registry here.
          image: holdfast
          args: ["server"]
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: VAULT_API_ADDR
              value: https://$(NODE_NAME).holdfast-internal:8200
            - name: VAULT_CLUSTER_ADDR
              value: https://$(NODE_NAME).holdfast-internal:8201
            - name: VAULT_PG_CONNECTION_URL
              valueFrom: { secretKeyRef: { name: holdfast-db-app, key: uri } }
            # For the commands that operators run in here.
            - { name: VAULT_ADDR, value: "https://localhost:8200" }
            - { name: VAULT_CACERT, value: /vault/tls/tls.crt }
          ports:
            - { name: https, containerPort: 8200 }
            - { name: https-internal, containerPort: 8201 }
          # Ready means that the pod serves or can take over, also on a DR secondary. The other parameters are for an earlier image.
          readinessProbe:
            httpGet: { path: "/v1/sys/health?ready=true&standbyok=true&perfstandbyok=true&drsecondarycode=200", port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 2
          # A sealed node counts as live: a restart would not unseal it.
          livenessProbe:
            httpGet:
              path: /v1/sys/health?standbyok=true&perfstandbyok=true&drsecondarycode=200&sealedcode=200&uninitcode=200
              port: https
              scheme: HTTPS
            initialDelaySeconds: 30
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /vault/config, readOnly: true }
            - { name: tls, mountPath: /vault/tls, readOnly: true }
            - { name: scratch, mountPath: /tmp }
            - { name: scratch, mountPath: /vault/file }
            - { name: scratch, mountPath: /vault/logs }
      volumes:
        - name: config
          configMap: { name: holdfast }
        - name: tls
          secret: { secretName: holdfast-tls }
        - name: scratch
          emptyDir: {}

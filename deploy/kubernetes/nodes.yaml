# The console, the HTTP API and the worker API, on ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: escapement
spec:
  selector: {app: escapement-node}
  ports:
    - {name: http, port: 8080}
    - {name: grpc, port: 7443}
---
# Stable names for the nodes, which must reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: escapement-node}
  ports:
    - {name: raft, port: 7400}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: node
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: escapement-node}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
spec:
  replicas: 3 # must match CLUSTER_PEERS
  serviceName: peers
  # Readiness requires a quorum, so sequential startup would deadlock. Updates
  # replace one pod at a time, but may do so while another is down: check that
  # all are ready first, as docs/deployment.md describes.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: escapement-node}
  template:
    metadata:
      labels: {app: escapement-node}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080"}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: escapement-node}
      containers:
        - name: service
          image: escapement-service
          ports:
            - {name: http, containerPort: 8080}
            - {name: raft, containerPort: 7400}
            - {name: grpc, containerPort: 7443}
          envFrom:
            - secretRef: {name: escapement} # add BACKUP_URL and webhook URLs there
          env:
            - name: NODE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CLUSTER_ADDR, value: ":7400"}
            - {name: CLUSTER_ADVERTISE, value: "$(NODE_ID).peers:7400"}
            - {name: CLUSTER_PEERS, value: "node-0=node-0.peers:7400,node-1=node-1.peers:7400,node-2=node-2.peers:7400"}
            - {name: CONCURRENCY, value: "0"} # the workers execute all runs
            - {name: GRPC_ADDR, value: ":7443"}
            - {name: GRPC_TLS_CERT, value: /tls/tls.crt}
            - {name: GRPC_TLS_KEY, value: /tls/tls.key}
            - {name: GOMEMLIMIT, value: 1800MiB}
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          lifecycle:
            preStop:
              sleep: {seconds: 5} # until the Service stops routing to this pod
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: tls
          secret: {secretName: escapement-tls}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 30Gi} # 8 GiB of history, a staged backup and the log

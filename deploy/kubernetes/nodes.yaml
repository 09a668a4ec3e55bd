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
# Nodes read the replica count, to tell a scale-down from a restart.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: node
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [node], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: node
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: node}
subjects:
  # The nodes' account. A new one would lack any pull secrets and cloud identity of this one.
  - {kind: ServiceAccount, name: default}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
spec:
  replicas: 3
  serviceName: peers
  # Readiness requires a quorum, so sequential startup would deadlock.
  # rollout-policies.yaml makes pods stop one at a time nevertheless.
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
      automountServiceAccountToken: true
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
            - {name: ESCAPEMENT_EDITION, value: "2027"}
            - name: NODE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CLUSTER_ADDR, value: ":7400"}
            - {name: CLUSTER_ADVERTISE, value: "$(NODE_ID).peers:7400"}
            - {name: CLUSTER_JOIN, value: "node-0.peers:7400,node-1.peers:7400"} # for any number of replicas
            - {name: ESCAPEMENT_STATEFULSET, value: node}
            - {name: DRAIN_TIMEOUT, value: 30s} # includes leaving after a scale-down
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
          # With short timeouts, CPU starvation takes working nodes out of the Service,
          # and the workers cannot reconnect.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 15
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 15
            timeoutSeconds: 15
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

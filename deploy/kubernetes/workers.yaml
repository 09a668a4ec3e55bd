apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  strategy:
    rollingUpdate: {maxUnavailable: 0} # a broken release stops no worker
  selector:
    matchLabels: {app: escapement-worker}
  template:
    metadata:
      labels: {app: escapement-worker}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080"}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: service
          image: escapement-service
          ports:
            - {name: http, containerPort: 8080}
          env:
            - {name: ESCAPEMENT_EDITION, value: "2027"}
            - {name: MODE, value: worker}
            - {name: NODES, value: "escapement:7443"}
            - {name: GRPC_TLS_CA, value: /tls/ca.crt}
            - {name: CONCURRENCY, value: "32"}
            - {name: DRAIN_TIMEOUT, value: 45s} # 15 s below the grace period
            - name: WORKER_TOKEN
              valueFrom:
                secretKeyRef: {name: escapement, key: WORKER_TOKEN}
            - {name: ESCAPEMENT_WORKER_DIR, value: /worker-state/worker}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 256Mi}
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
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: worker-state, mountPath: /worker-state}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: tls
          secret:
            secretName: escapement-tls
            items:
              - {key: tls.crt, path: ca.crt} # self-signed; omits the private key
        # A restarted container keeps the worker's name, results and crash report.
        - {name: worker-state, emptyDir: {}}

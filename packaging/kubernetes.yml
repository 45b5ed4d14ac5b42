# Runs an application in one of three pods: the goose (the leader). If that pod or its machine dies, another
# pod takes over. See docs/kubernetes.md. Fill in the four values marked REPLACE, then run:
#
#   kubectl apply --filename kubernetes.yml

apiVersion: v1
kind: Secret
metadata: {name: duck}
type: Opaque
stringData:
  secret: "REPLACE: the line that `duckduckgoose secret FILE` writes to FILE"
---
apiVersion: v1
kind: Service
metadata: {name: duck}
spec:
  clusterIP: None  # Gives each pod its own DNS name, such as duck-0.duck.
  # Required: a pod is ready only once there is a goose, and the pods must find each other by these names
  # to elect one.
  publishNotReadyAddresses: true
  selector: {app: duck}
  ports: [{name: duck, port: 4001}]
---
# Keeps two of the three pods running while machines are drained, so that there is still a goose.
# Unready pods count as unavailable, so a failing application blocks a drain until you fix it.
# `kubectl drain` needs --delete-emptydir-data. The emptyDir holds only a copy of the binary.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: duck}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: duck}}
---
apiVersion: apps/v1
kind: StatefulSet  # Not a Deployment: DUCK_EXPECT needs three stable names.
metadata: {name: duck}
spec:
  serviceName: duck
  replicas: 3
  # Required: otherwise Kubernetes starts the second pod only after the first is ready.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: duck}}
  template:
    metadata:
      labels: {app: duck}
      # Otherwise the cluster autoscaler never removes this pod's machine.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "program"}
    spec:
      # serviceAccountName: mail  # See kubernetes-service.yml.
      # Otherwise a Service named duck-... would set variables that start with DUCK_.
      enableServiceLinks: false
      # Stopping takes up to 8 s (DUCK_STOP_TIMEOUT), and up to 8 s more with DUCK_ON_DUCK.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # On OpenShift, which assigns the IDs itself, delete the next three lines.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532  # Otherwise the node cannot write to its volume, and exits with code 74.
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:  # One pod per machine. Losing a machine with two pods could bring the cluster down.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: duck}}
      initContainers:  # Copies the binary into the pod, so your image needs no changes.
        - name: duckduckgoose
          image: "REPLACE: the duckduckgoose image"
          args: [copy-to, /program]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 64Mi}}
          volumeMounts: [{name: program, mountPath: /program}]
      containers:
        - name: application
          image: "REPLACE: your image"
          command: [/usr/bin/duckduckgoose, run, --, "REPLACE: your command, one item per argument"]
          env:
            - {name: DUCK_JOIN, value: "duck-0.duck:4001,duck-1.duck:4001,duck-2.duck:4001"}
            - {name: DUCK_EXPECT, value: "3"}
            # Each pod advertises its name, because a fourth pod is not in DUCK_JOIN and its IP address changes.
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DUCK_ADVERTISE, value: "$(POD).duck:4001"}
            - {name: DUCK_DATA, value: /data}
            - {name: DUCK_LOG_FORMAT, value: json}
            # - {name: DUCK_HEALTH, value: "http://localhost:8080/"}  # Your application's health check.
            # Replaces startupProbe: how long your application has to pass DUCK_HEALTH for the first time.
            - {name: DUCK_START_TIMEOUT, value: 60s}
            # - {name: DUCK_KUBERNETES_SERVICE, value: "mail:8080"}  # See kubernetes-service.yml.
            # For that Service: externalTrafficPolicy: Local and AWS load balancers need these two names.
            - {name: DUCK_KUBERNETES_NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: DUCK_KUBERNETES_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          ports: [{name: duck, containerPort: 4001}]
          livenessProbe:
            httpGet: {path: /healthz, port: duck}
            timeoutSeconds: 5
          readinessProbe:  # A pod in which your application keeps crashing shows as 0/1, and still votes.
            httpGet: {path: /readyz/command, port: duck}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true  # Your application might need `false`.
          resources:  # Enough for the node, even if untrusted clients flood it. Add what your application needs.
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: program, mountPath: /usr/bin/duckduckgoose, subPath: duckduckgoose, readOnly: true}
            - {name: data, mountPath: /data}
            # No subPath, so that the nodes see a rotated secret.
            - {name: secret, mountPath: /etc/duckduckgoose, readOnly: true}
      volumes:
        - {name: program, emptyDir: {}}
        - name: secret
          secret: {secretName: duck, defaultMode: 0440}
  # Required: with emptyDir, each pod would come back as a new node. If two pods then restarted at the same
  # time, the cluster would lose its quorum permanently.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        # storageClassName: NAME  # Required if `kubectl get storageclass` shows no default.
        accessModes: [ReadWriteOncePod]  # Use ReadWriteOnce if your storage does not support this mode.
        resources: {requests: {storage: 16Mi}}

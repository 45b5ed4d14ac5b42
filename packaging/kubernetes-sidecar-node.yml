# Every replica of this StatefulSet serves, and the nodes beside them make one of them the leader. Your application
# uses the library, or asks for holds over HTTP; see docs/kubernetes.md. Needs Kubernetes 1.29 or later. Fill in the
# four values marked REPLACE, check the port and path of your application, then run:
#
#   kubectl apply --filename kubernetes-sidecar-node.yml

apiVersion: v1
kind: Secret
metadata: {name: duck}
type: Opaque
stringData:
  secret: "REPLACE: the line that `duckduckgoose secret FILE` writes to FILE"
---
apiVersion: v1
kind: Service
metadata: {name: mail}
spec:
  selector: {app: mail}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: v1
kind: Service
metadata: {name: duck}
spec:
  clusterIP: None  # Gives each pod its own DNS name, such as mail-0.duck.
  publishNotReadyAddresses: true  # A node must vote even while the application beside it is unready.
  selector: {app: mail}
  ports: [{name: duck, port: 4001}]
---
# Keeps two of the three nodes running while machines are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: mail}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: mail}}
---
apiVersion: apps/v1
kind: StatefulSet  # Not a Deployment: the nodes need stable names and volumes.
metadata: {name: mail}
spec:
  serviceName: duck
  replicas: 3
  podManagementPolicy: Parallel  # Otherwise the first election waits for the pods to start one at a time.
  # Gives a restarted node time to rejoin, because no probe waits for that. With Parallel, Kubernetes ignores this
  # setting before version 1.34; see docs/limitations.md.
  minReadySeconds: 10
  selector: {matchLabels: {app: mail}}
  template:
    metadata:
      labels: {app: mail}
      # Otherwise the cluster autoscaler never removes this pod's machine.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "runner"}
    spec:
      # serviceAccountName: mail  # See kubernetes-service.yml.
      # Must cover your longest call (WORK_MS) or whole batch, and the rest of your application's shutdown.
      # The sidecars stop after your application, and need a few seconds of this time to hand over.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # Any IDs work, but a program that uses the library must run as the node's user or as root.
        # On OpenShift, which assigns the IDs itself, delete the next three lines.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532  # Otherwise the node cannot write to its volume, and exits with code 74.
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:  # One pod per machine. Losing a machine with two pods would lose the quorum.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: mail}}
      initContainers:
        # Do not add probes to the sidecars: losing the quorum would then take every replica out of service.
        - name: duckduckgoose
          image: "REPLACE: the duckduckgoose image"
          # Makes this a sidecar, which stops after your application. As a plain container, the node would stop
          # before your application had released the service, and a planned move would take 2 s plus any takeover delay.
          restartPolicy: Always
          env:
            - {name: DUCK_JOIN, value: "mail-0.duck:4001,mail-1.duck:4001,mail-2.duck:4001"}
            - {name: DUCK_EXPECT, value: "3"}
            # Each pod advertises its name, because a fourth pod is not in DUCK_JOIN and its IP address changes.
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DUCK_ADVERTISE, value: "$(POD).duck:4001"}
          ports: [{name: duck, containerPort: 4001}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 256Mi}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: socket, mountPath: /run/duckduckgoose}
            # No subPath, so that the nodes see a rotated secret.
            - {name: secret, mountPath: /etc/duckduckgoose, readOnly: true}
        # Asks for the service `mail` on behalf of an application that uses HTTP. With the library, delete this
        # container: only the first program in a pod to ask for a service can get it.
        - name: runner
          image: "REPLACE: the duckduckgoose image"
          restartPolicy: Always
          # The leader hands over if --health fails, and a pod can become the leader only while --ready passes.
          # After SIGTERM, your application must finish its work in progress and then make the URL fail, because the
          # sidecars get no signal yet.
          args:
            - run
            - --name=mail
            - --health=http://127.0.0.1:8080/healthz
            - --ready=http://127.0.0.1:8080/healthz
            - --health-interval=1s
            # - --kubernetes-service=mail-leader:8080  # See kubernetes-service.yml.
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {memory: 64Mi}}
          volumeMounts:
            - {name: runner, mountPath: /data}
            - {name: socket, mountPath: /run/duckduckgoose}
      containers:
        - name: application  # An example. Keep your own entry point, probes and resources.
          image: "REPLACE: your image"
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: socket, mountPath: /run/duckduckgoose}]  # Only the library needs this.
      volumes:  # `kubectl drain` needs --delete-emptydir-data for the first two. Their contents are disposable.
        - {name: socket, emptyDir: {medium: Memory}}
        - {name: runner, emptyDir: {}}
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

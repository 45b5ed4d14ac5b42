# An application that runs on one of three pods: on the goose. If that pod or its machine dies, another
# pod runs the application. docs/containers.md explains the file. Replace the four values that are marked
# with REPLACE, and type:
#
#   kubectl apply --filename kubernetes.yml

apiVersion: v1
kind: Secret
metadata: {name: duck}
type: Opaque
stringData:
  secret: "REPLACE: the line that `duckduckgoose secret FILE` has written into FILE"
---
apiVersion: v1
kind: Service
metadata: {name: duck}
spec:
  clusterIP: None  # Each pod gets a name of its own, such as duck-0.duck.
  # Needed: a pod is ready only when there is a goose, and there is a goose only when the pods find
  # each other by these names.
  publishNotReadyAddresses: true
  selector: {app: duck}
  ports: [{name: duck, port: 4001}]
---
# While Kubernetes empties machines, two of three pods stay, so there is a goose.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: duck}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: duck}}
---
apiVersion: apps/v1
kind: StatefulSet  # Not a Deployment: DUCK_EXPECT needs three names that stay.
metadata: {name: duck}
spec:
  serviceName: duck
  replicas: 3
  # Needed: otherwise Kubernetes starts the second pod only when the first is ready.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: duck}}
  template:
    metadata: {labels: {app: duck}}
    spec:
      # serviceAccountName: mail  # See kubernetes-service.yml.
      # Otherwise a service with the name duck-... sets variables that begin with DUCK_.
      enableServiceLinks: false
      # A stop takes up to 8 s (DUCK_STOP_TIMEOUT), and up to 8 s more with DUCK_ON_DUCK.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # On OpenShift delete the next three lines, because it chooses the ids itself.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532  # Otherwise the node cannot write to its volume, and ends with exit code 74.
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:  # Three machines. If two pods shared one, its death could end the cluster.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: duck}}
      initContainers:  # It brings the program, so your image stays as it is.
        - name: duckduckgoose
          image: "REPLACE: the image of duckduckgoose"
          args: [copy-to, /program]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 64Mi}}
          volumeMounts: [{name: program, mountPath: /program}]
      containers:
        - name: application
          image: "REPLACE: your image"
          command: [/usr/bin/duckduckgoose, run, --, "REPLACE: your command, one word each"]
          env:
            - {name: DUCK_JOIN, value: "duck-0.duck:4001,duck-1.duck:4001,duck-2.duck:4001"}
            - {name: DUCK_EXPECT, value: "3"}
            # A fourth pod is not in DUCK_JOIN, and its address changes. So each pod tells its name.
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DUCK_ADVERTISE, value: "$(POD).duck:4001"}
            - {name: DUCK_DATA, value: /data}
            - {name: DUCK_LOG_FORMAT, value: json}
            # - {name: DUCK_KUBERNETES_SERVICE, value: "mail:8080"}  # See kubernetes-service.yml.
          ports: [{name: duck, containerPort: 4001}]
          livenessProbe:
            httpGet: {path: /healthz, port: duck}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: duck}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true  # Your application may need `false`.
          resources:  # Enough for the node, also if strangers flood it. Add what your application needs.
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: program, mountPath: /usr/bin/duckduckgoose, subPath: duckduckgoose, readOnly: true}
            - {name: data, mountPath: /data}
            # Without subPath, so that the nodes see a new secret.
            - {name: secret, mountPath: /etc/duckduckgoose, readOnly: true}
      volumes:
        - {name: program, emptyDir: {}}
        - name: secret
          secret: {secretName: duck, defaultMode: 0440}
  # Needed: with emptyDir each pod comes back as a new node. If two pods restart at the same time, the
  # majority is lost for ever.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        # storageClassName: NAME  # Needed if `kubectl get storageclass` shows no default.
        accessModes: [ReadWriteOncePod]  # Or ReadWriteOnce, if your storage does not know this.
        resources: {requests: {storage: 16Mi}}

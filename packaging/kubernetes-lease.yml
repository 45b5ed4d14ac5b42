# Runs an application in one of two pods. A Kubernetes Lease decides which one, so you do not need a
# duckduckgoose cluster. See docs/kubernetes.md. Fill in the three values marked REPLACE, then run these commands
# in any namespace:
#
#   kubectl apply --filename kubernetes-account.yml --filename kubernetes-lease.yml
#   kubectl get lease mail   # shows which pod runs the application

apiVersion: apps/v1
kind: Deployment
metadata: {name: mail}
spec:
  replicas: 2
  selector: {matchLabels: {app: mail}}
  template:
    metadata:
      labels: {app: mail}
      # Otherwise the cluster autoscaler never removes this pod's machine.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "program,run"}
    spec:
      serviceAccountName: mail
      # Stopping takes up to 8 s (DUCK_STOP_TIMEOUT), and releasing the Lease up to 3 s more. If the pod is
      # killed before that, the spare has to wait for DUCK_LEASE.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # On OpenShift, which assigns the IDs itself, delete the next three lines.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:  # Puts the pods on different machines if possible.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: mail}}}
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
            - {name: DUCK_ELECTOR, value: "kubernetes:mail"}
            # The first start takes this long, and so does a failover when a machine dies. In return, your
            # application keeps running if the API server is unreachable for up to half of this time.
            - {name: DUCK_LEASE, value: 30s}
            - {name: DUCK_PROBE_PORT, value: "4001"}
            # - {name: DUCK_HEALTH, value: "http://localhost:8080/"}  # Your application's health check.
            # Replaces startupProbe: how long your application has to pass DUCK_HEALTH for the first time.
            - {name: DUCK_START_TIMEOUT, value: 60s}
            # - {name: DUCK_KUBERNETES_SERVICE, value: "mail:8080"}  # See kubernetes-service.yml.
            # For that Service: externalTrafficPolicy: Local and AWS load balancers need these two names.
            - {name: DUCK_KUBERNETES_NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: DUCK_KUBERNETES_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          ports: [{name: duck, containerPort: 4001}]
          # Your application's own probes would fail in the spare pod, so move them to DUCK_HEALTH. The timeouts
          # are long because responses are delayed while your application is throttled by a CPU limit.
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
            readOnlyRootFilesystem: true  # Your application might need `false`.
          resources:  # Add what your application needs.
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: program, mountPath: /usr/bin/duckduckgoose, subPath: duckduckgoose, readOnly: true}
            - {name: run, mountPath: /run/duckduckgoose-names}
      volumes:  # `kubectl drain` needs --delete-emptydir-data for these. Their contents are disposable.
        - {name: program, emptyDir: {}}
        # This volume outlives the container, so a killed container reclaims its Lease within seconds.
        - {name: run, emptyDir: {}}

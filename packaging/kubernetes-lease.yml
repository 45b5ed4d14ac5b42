# An application that runs on one of two pods. A Lease of Kubernetes says on which one, so there is no
# cluster of duckduckgoose. docs/stores.md explains the file. Replace the three values that are marked with
# REPLACE, and type, in any namespace:
#
#   kubectl apply --filename kubernetes-account.yml --filename kubernetes-lease.yml
#   kubectl get lease mail   # which pod runs it?

apiVersion: apps/v1
kind: Deployment
metadata: {name: mail}
spec:
  replicas: 2
  selector: {matchLabels: {app: mail}}
  template:
    metadata: {labels: {app: mail}}
    spec:
      serviceAccountName: mail
      # A stop takes up to 8 s (DUCK_STOP_TIMEOUT), and up to 3 s more until the Lease is free. A pod that is
      # killed before that keeps the other one waiting for DUCK_LEASE.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # On OpenShift delete the next three lines, because it chooses the ids itself.
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:  # Two machines, if there are two.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: mail}}}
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
            - {name: DUCK_ELECTOR, value: "kubernetes:mail"}
            # The cost: the first start takes so long, and so does the move when a machine dies. The gain: the
            # API server may be away for half of this time, and your application goes on.
            - {name: DUCK_LEASE, value: 30s}
            - {name: DUCK_PROBE_PORT, value: "4001"}
            # - {name: DUCK_KUBERNETES_SERVICE, value: "mail:8080"}  # See kubernetes-service.yml.
          ports: [{name: duck, containerPort: 4001}]
          # Probes of your application would fail in the pod that waits. They go into DUCK_HEALTH. The timeouts
          # are long, because the answers wait for the CPU while your application uses up a limit.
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
          resources:  # Add what your application needs.
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: program, mountPath: /usr/bin/duckduckgoose, subPath: duckduckgoose, readOnly: true}
            - {name: run, mountPath: /run/duckduckgoose-names}
      volumes:
        - {name: program, emptyDir: {}}
        # It outlives the container. So a container that was killed takes its Lease back after some seconds.
        - {name: run, emptyDir: {}}

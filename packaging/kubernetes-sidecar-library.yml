# Every replica of this Deployment serves, and a Kubernetes Lease makes one of them the leader. Your application uses
# the library (Python, C or C++); see docs/kubernetes.md. Needs Kubernetes 1.29 or later. Fill in the two values marked
# REPLACE, check the port of your application, then run this command in any namespace:
#
#   kubectl apply --filename kubernetes-account.yml --filename kubernetes-sidecar-library.yml

apiVersion: v1
kind: Service
metadata: {name: mail}
spec:
  selector: {app: mail}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mail}
spec:
  replicas: 3
  selector: {matchLabels: {app: mail}}
  template:
    metadata:
      labels: {app: mail}
      # Otherwise the cluster autoscaler never removes this pod's machine.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "duckduckgoose"}
    spec:
      serviceAccountName: mail
      # Must cover your application's shutdown, which includes the call in progress. The sidecar stops afterwards. If
      # the application has not ended its turn, the sidecar needs the takeover delay plus 10 s to release the Lease. 75 s
      # covers gunicorn's --graceful-timeout 45 and a delay of 20 s.
      terminationGracePeriodSeconds: 75
      securityContext:
        runAsNonRoot: true
        # Any IDs work, even different ones in each container. On OpenShift, delete the next two lines.
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:  # Puts the pods on different machines if possible.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: mail}}}
      initContainers:
        # Do not add probes to the sidecar: trouble with the Lease would then take every replica out of service.
        - name: duckduckgoose
          image: "REPLACE: the duckduckgoose image"
          restartPolicy: Always  # Makes this a sidecar, which starts before your application and stops after it.
          args: [run]
          env:
            - {name: DUCK_ELECTOR, value: "kubernetes:mail"}  # Your application must join this name: lead("mail", ...).
            # At least twice your takeover_delay. The first start, a dead machine or a crashed sidecar costs one lease.
            - {name: DUCK_LEASE, value: 40s}
            - {name: DUCK_LIBRARY_SOCKET, value: /run/duckduckgoose/4001.sock}  # Where the library looks by default.
            - {name: DUCK_PROBE_PORT, value: "4001"}  # Serves /metrics.
            # - {name: DUCK_KUBERNETES_SERVICE, value: "mail-leader:8080"}  # See kubernetes-service.yml.
          ports: [{name: duck, containerPort: 4001}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {memory: 64Mi}}
          volumeMounts: [{name: duckduckgoose, mountPath: /data}, {name: duck-socket, mountPath: /run/duckduckgoose}]
      containers:
        - name: application  # An example. Keep your own entry point, probes and resources.
          image: "REPLACE: your image"
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 2
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: duck-socket, mountPath: /run/duckduckgoose}]
      volumes:  # `kubectl drain` needs --delete-emptydir-data.
        - {name: duckduckgoose, emptyDir: {}}
        - {name: duck-socket, emptyDir: {medium: Memory}}

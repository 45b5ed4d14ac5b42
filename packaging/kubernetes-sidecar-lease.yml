# Every replica of this Deployment serves, and a Kubernetes Lease makes one of them the leader. Your application asks
# its sidecar for holds over HTTP; see docs/kubernetes.md. Needs Kubernetes 1.29 or later. Fill in the two values
# marked REPLACE, check the port and path of your application, then run this command in any namespace:
#
#   kubectl apply --filename kubernetes-account.yml --filename kubernetes-sidecar-lease.yml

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
      # Must cover your longest call (WORK_MS) or whole batch, and the rest of your application's shutdown.
      # The sidecar stops after your application, and needs up to 7 s of this time to release the Lease.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # The sidecar works with any IDs. On OpenShift, which assigns them itself, delete the next two lines.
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
            - {name: DUCK_ELECTOR, value: "kubernetes:mail"}
            # The first election takes this long, and so does a failover when a machine dies.
            - {name: DUCK_LEASE, value: 15s}
            - {name: DUCK_PROBE_PORT, value: "4001"}  # Serves holds and /metrics.
            # The leader hands over if DUCK_HEALTH fails, and a pod can win the Lease only while DUCK_READY passes.
            # After SIGTERM, your application must finish its work in progress and then make the URL fail, because the
            # sidecar gets no signal yet.
            - {name: DUCK_HEALTH, value: "http://127.0.0.1:8080/healthz"}
            - {name: DUCK_READY, value: "http://127.0.0.1:8080/healthz"}
            - {name: DUCK_HEALTH_INTERVAL, value: 1s}
            # - {name: DUCK_KUBERNETES_SERVICE, value: "mail-leader:8080"}  # See kubernetes-service.yml.
          ports: [{name: duck, containerPort: 4001}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {memory: 64Mi}}
          volumeMounts: [{name: duckduckgoose, mountPath: /data}]
      containers:
        - name: application  # An example. Keep your own entry point, probes and resources.
          image: "REPLACE: your image"
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes:
        # Lets a restarted sidecar reclaim its Lease within seconds. `kubectl drain` needs --delete-emptydir-data.
        - {name: duckduckgoose, emptyDir: {}}

# Gives clients one address: the Service `mail` routes to the pod that runs your application. That pod writes
# its IP address to the EndpointSlice `mail`.
#
# The sidecar manifests already have a Service `mail` for all replicas, which this one would replace. If you use one of
# them, first change the Service's name and the role's resourceNames below to `mail-leader`.
#
# 1. Apply kubernetes-account.yml and this file.
# 2. In the manifest for the pods, uncomment DUCK_KUBERNETES_SERVICE or --kubernetes-service, and set your application's
#    port there. In kubernetes.yml and kubernetes-sidecar-node.yml, also uncomment serviceAccountName.
# 3. Apply that manifest.

apiVersion: v1
kind: Service
metadata: {name: mail}
spec:  # No selector, because a selector would also route to the spare pods.
  ports: [{port: 80}]  # Your application's port is set in DUCK_KUBERNETES_SERVICE.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mail-service}
rules:
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], resourceNames: [mail], verbs: [get, patch, create]}
  # On OpenShift, uncomment this rule. It is required for writing a pod's IP address to an EndpointSlice.
  # - {apiGroups: [discovery.k8s.io], resources: [endpointslices/restricted], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mail-service}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mail-service}
subjects: [{kind: ServiceAccount, name: mail}]

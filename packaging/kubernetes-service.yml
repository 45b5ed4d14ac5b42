# One address for clients: the Service `mail` leads to the pod that runs your application. That pod writes its
# address into the EndpointSlice `mail`. Apply kubernetes-account.yml and this file. Before you apply the pods,
# remove the # before DUCK_KUBERNETES_SERVICE in their manifest, and write the port of your application there. In
# kubernetes.yml also remove the # before serviceAccountName.

apiVersion: v1
kind: Service
metadata: {name: mail}
spec:  # Without a selector, because that would also lead to the pods that wait.
  ports: [{port: 80}]  # The port of your application stands in DUCK_KUBERNETES_SERVICE.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mail-service}
rules:
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], resourceNames: [mail], verbs: [get, patch, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mail-service}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mail-service}
subjects: [{kind: ServiceAccount, name: mail}]

# The service account for the manifests that use a Lease, and for kubernetes-service.yml. Apply it once,
# and leave it out of `replace --force` and `delete`: recreating the account invalidates the tokens of running pods.

apiVersion: v1
kind: ServiceAccount
metadata: {name: mail}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mail}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [mail]
    verbs: [get, watch, patch, update, create]  # update and create let a pod create this Lease, and no other.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mail}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mail}
subjects: [{kind: ServiceAccount, name: mail}]

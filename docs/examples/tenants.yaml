# Two databases with their users, for a KotobaCluster called sample. docs/kubernetes-databases.md explains them.
apiVersion: kotoba.dev/v1alpha1
kind: KotobaDatabase
metadata: {name: shop}
spec: {cluster: sample}
---
apiVersion: kotoba.dev/v1alpha1
kind: KotobaUser
metadata: {name: shop-app}
spec:
  cluster: sample
  passwordSecret: shop-login
  grants: [{database: shop, role: Architect}]
---
apiVersion: kotoba.dev/v1alpha1
kind: KotobaDatabase
metadata: {name: library}
spec: {cluster: sample, deletionPolicy: Delete}
---
apiVersion: kotoba.dev/v1alpha1
kind: KotobaUser
metadata: {name: library-app}
spec:
  cluster: sample
  serviceAccount: {name: library}
  grants: [{database: library, role: Editor}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: library}

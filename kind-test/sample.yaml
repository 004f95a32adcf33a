# A graph database of three members, one in each zone. What is not named here has a default that needs no thought;
# `kubectl explain kotobacluster.spec` tells them all. Clients log in, and the password of the user admin is in the
# Secret sample-admin.
apiVersion: kotoba.dev/v1alpha1
kind: KotobaCluster
metadata:
  name: sample
  namespace: kotoba-sample
spec:
  # Members: one process with a disk of its own each. Raise it and watch partitions move (kubectl scale works too).
  replicas: 3
  storage:
    size: 1Gi
  topology:
    # Evenly over the zones that there are, even if a member then has to wait for a node: with three zones, no two in one.
    whenUnsatisfiable: DoNotSchedule

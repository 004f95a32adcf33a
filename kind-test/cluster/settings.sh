# shellcheck shell=bash disable=SC2034
# Every number, name and folder that the scripts of this folder share; sourced, never run.
# Set KOTOBA_CACHE to keep programs and the cluster's state elsewhere than in ~/.cache/kotoba.
# KOTOBA_OLDEST=1 chooses the oldest Kubernetes that is supported, KOTOBA_IPV6=1 a cluster without IPv4.
# Change an address range here when it collides with a network of your machine; nothing else names one.

# --- versions of what install.sh installs; choose those of Kubernetes and helm from what conda-forge has
NEWEST_KUBERNETES=1.34.3 # the last line whose kubelet accepts cgroup v1 without a switch
OLDEST_KUBERNETES=1.30.14 # the lowest line that docs/install.md names
KUBERNETES_VERSION=$NEWEST_KUBERNETES
[[ -z ${KOTOBA_OLDEST:-} ]] || KUBERNETES_VERSION=$OLDEST_KUBERNETES
ETCD_VERSION=3.6.5
COREDNS_VERSION=1.14.7
CONDA_COREDNS_VERSION=1.8.4 # the only one that conda-forge has
HELM_VERSION=3.19.0
LOCAL_PATH_VERSION=0.0.30
# --- and of what build-tool.sh builds besides
PROMETHEUS_MODULE_VERSION=0.313.5 # Prometheus 3.13.5
KUBECONFORM_VERSION=0.8.0
KUBE_SCORE_VERSION=1.20.0
# The library by which Flux and Helm 4 decide whether a resource is ready.
KSTATUS_VERSION=1.2.3
PROMETHEUS_OPERATOR_VERSION=0.85.0
CHECKOV_VERSION=3.3.30

# --- folders
KOTOBA_CACHE=${KOTOBA_CACHE:-$HOME/.cache/kotoba}
PROGRAMS=$KOTOBA_CACHE/k8s/$KUBERNETES_VERSION
BIN=$PROGRAMS/bin
SCHEMAS=$PROGRAMS/schemas # of all kinds of that Kubernetes and two more, as kubeconform looks for them
RUN=$KOTOBA_CACHE/k8s/run

CNI_BIN=/usr/lib/cni # where Debian puts them

# --- the nodes: one network namespace each, in a zone of its own
NODES=(kotoba-1 kotoba-2 kotoba-3)
ZONES=(zone-a zone-b zone-c)
REGIONS=(region-a region-b region-c)

# --- addresses: the host end of the bridge is ${NODE_NET}1, node i is ${NODE_NET}1i, its pods are $POD_NET, i, $POD_RANGE
BRIDGE=kotoba-br0
ROUTER=kotoba-gw # the namespace through which the host reaches services; a name of 10 letters at most, as the nodes'
if [[ -z ${KOTOBA_IPV6:-} ]]; then
  FAMILY=4 ANYWHERE=0.0.0.0/0
  NODE_NET=10.213.0. NODE_BITS=24
  POD_NET=10.214. POD_RANGE=.0/24 POD_CIDR=10.214.0.0/16
  SERVICE_NET=10.215.0. SERVICE_BITS=16
else
  FAMILY=6 ANYWHERE=::/0
  NODE_NET=fd6b:213:: NODE_BITS=64
  POD_NET=fd6b:214: POD_RANGE=::/64 POD_CIDR=fd6b:214::/32
  SERVICE_NET=fd6b:215:: SERVICE_BITS=112
fi
NODE_CIDR=${NODE_NET}0/$NODE_BITS
SERVICE_CIDR=${SERVICE_NET}0/$SERVICE_BITS
API_SERVICE_IP=${SERVICE_NET}1 # the first of SERVICE_CIDR: Kubernetes gives it to the service "kubernetes"
DNS_SERVICE_IP=${SERVICE_NET}10
HOST_IP=${NODE_NET}1
HOST=$HOST_IP # as it stands before a port
[[ $FAMILY == 4 ]] || HOST=[$HOST_IP]
ROUTER_IP=${NODE_NET}2
API_PORT=6443
ETCD_PORT=23790
ETCD_PEER_PORT=23800
DNS_READY_PORT=8181

# --- images of our own (no registry can be reached)
PAUSE_IMAGE=localhost/kotoba-pause:1
HELPER_IMAGE=localhost/kotoba-helper:1

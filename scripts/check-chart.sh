#!/usr/bin/env bash
# Lints the chart (helm), checks what it renders against the schemas of our Kubernetes (kubeconform) and against good practice
# (kube-score, checkov), and checks its alerts (promtool) and the health checks for Argo CD (argocd).
# A program that is missing is built. Without Go or Python's venv, its check is skipped.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=needs.sh
source scripts/needs.sh
chart=charts/kotoba-operator

# Prints the path of a program or of the schemas; nothing where it cannot be had.
tool() {
  local code=0
  [[ $1 != schemas ]] && command -v "$1" || kind-test/cluster/build-tool.sh "$1" || code=$?
  [[ $code == 0 || $code == 77 ]]
}

# For the Kubernetes of our tests: helm alone would guess a version, and leave out what is newer.
render() { "$helm" template check "$chart" --namespace kotoba-system --kube-version "$kubernetes" "$@"; }
kubernetes=$(. kind-test/cluster/settings.sh && echo "$KUBERNETES_VERSION")
# renders KIND RENDERED
renders() { grep -q "^kind: $1\$" <<<"$2" || { echo "the chart renders no $1" >&2; exit 1; }; }

# The renderings that are checked, as arguments of helm: as installed, with everything, with as little as can be.
variants() {
  echo "--include-crds"
  echo "--set watchNamespaces={a,b},monitoring.labels.release=prometheus --set $monitoring"
  echo "--set replicaCount=1,crds.enabled=false,guard.enabled=false,networkPolicy.enabled=false,metrics.service.enabled=false"
  echo "--set rbac.clusterWide=false,serviceAccount.create=false,fullnameOverride=graphs,image.digest=$digest" \
    "--set extraEnv[0].name=A,extraEnv[0].value=b,dnsConfig.searches={example.com}" \
    "--set-json topologySpreadConstraints=[$spread]"
}
spread='{"maxSkew":1,"topologyKey":"zone","whenUnsatisfiable":"ScheduleAnyway","labelSelector":{"matchLabels":{"a":"b"}}}'
digest=sha256:$(printf '%064d' 0)
monitoring=monitoring.podMonitor.enabled=true,monitoring.serviceMonitor.enabled=true,monitoring.rules.enabled=true,monitoring.dashboard.enabled=true

check_chart() {
  local rendered monitored kind
  "$helm" lint --quiet --strict "$chart"
  rendered=$(render)
  renders Deployment "$rendered"
  renders ValidatingAdmissionPolicy "$rendered"
  monitored=$(render --set "$monitoring")
  for kind in PodMonitor ServiceMonitor PrometheusRule ConfigMap; do
    renders "$kind" "$monitored"
    ! grep -q "^kind: $kind\$" <<<"$rendered" || { echo "the chart renders a $kind that nobody asked for" >&2; exit 1; }
  done
  has 'alert: KotobaMemberFailed' --set "$monitoring"
  has 'alert: KotobaOperatorPassesFail' --set "$monitoring"
  has 'runAsUser: 65532'
  lacks 'runAsUser|runAsGroup' --api-versions security.openshift.io/v1
  has KOTOBA_ASSIGNED_USERS --set openShift=true
  lacks KOTOBA_ASSIGNED_USERS --api-versions security.openshift.io/v1 --set openShift=false
  lacks '^kind: (Cluster|CustomResource|Validating)' --set rbac.clusterWide=false
  lacks '^kind: ServiceAccount' --set serviceAccount.create=false
  has "image: \"kotoba-operator:.*@$digest\"" --set image.digest="$digest"
}

# has PATTERN ARGUMENTS_OF_HELM..., and its opposite.
has() {
  local rendered
  rendered=$(render "${@:2}")
  grep -qE "$1" <<<"$rendered" || { echo "the chart rendered with '${*:2}' lacks $1" >&2; exit 1; }
}
lacks() {
  local rendered
  rendered=$(render "${@:2}")
  ! grep -E "$1" <<<"$rendered" >&2 || { echo "the chart rendered with '${*:2}' has that" >&2; exit 1; }
}

# each_variant COMMAND...: gives it every rendering in turn.
each_variant() {
  local arguments
  while read -r arguments; do
    # shellcheck disable=SC2086 # words on purpose
    render $arguments | "$@" || { echo "$1 refuses the chart rendered with '$arguments'" >&2; exit 1; }
  done < <(variants)
}

# What the operator makes of a cluster, as its tests pin it.
objects() {
  local snapshot
  for snapshot in operator/tests/it/snapshots/it__"${1:-}"*.snap; do
    awk 'heads >= 2; /^---$/ { heads++ }' "$snapshot"
    echo ---
  done
}

valid() {
  "$kubeconform" -strict -schema-location "$schemas/{{.ResourceKind}}{{.KindSuffix}}.json" -
}

check_schemas() {
  each_variant valid
  objects | valid || { echo "kubeconform refuses the objects of a cluster" >&2; exit 1; }
}

# Left out, with the reason:
#   a limit of processor time: it would throttle the renewal of the lease, and a lost lease stops the operator
#   pullPolicy Always: tags of releases do not move, and a registry that is down must not keep the operator from starting
#   several replicas: that is the default, but a person may want one
#   NetworkPolicy: present by default; a person may leave it out
good_practice() {
  "$kube_score" score --output-format ci --ignore-container-cpu-limit --ignore-test container-image-pull-policy "$@" - |
    { ! grep -vE '^\[(OK|SKIPPED)\]'; }
}

check_practice() {
  render | good_practice || { echo "kube-score refuses the chart as it is installed" >&2; exit 1; }
  each_variant good_practice --ignore-test deployment-replicas --ignore-test pod-networkpolicy
  # Of a member's pod the resources are in the person's hand; and where members may dial is not limited.
  objects | good_practice --ignore-test container-resources --ignore-test pod-networkpolicy \
    --ignore-test container-ephemeral-storage-request-and-limit ||
    { echo "kube-score refuses the objects of a cluster" >&2; exit 1; }
}

# Left out, with the reason:
#   CKV_K8S_11, CKV_K8S_15: as above
#   CKV_K8S_43, an image by its digest: a person names the image, and the chart's own is that of its version
#   CKV_K8S_38, a token where it is needed: the operator's is, and that of helm's test
#   CKV_K8S_8, CKV_K8S_9, probes, and CKV2_K8S_6, a NetworkPolicy: helm's test runs for seconds; of all others kube-score
#   asks for them
secure() {
  local folder said
  folder=$(mktemp -d)
  cat >"$folder/rendered.yaml"
  said=$("$checkov" --framework kubernetes --compact --quiet --skip-download --directory "$folder" \
    --skip-check CKV_K8S_11,CKV_K8S_15,CKV_K8S_43,CKV_K8S_38,CKV_K8S_8,CKV_K8S_9,CKV2_K8S_6"${1:+,$1}") || {
    echo "$said" >&2
    rm -rf "$folder"
    return 1
  }
  rm -rf "$folder"
}

check_security() {
  render | secure || { echo "checkov refuses the chart as it is installed" >&2; exit 1; }
  objects objects | secure || { echo "checkov refuses the objects of a cluster" >&2; exit 1; }
  # Clients of S3 take their keys from variables; and the memory limit of a job is in the person's hand.
  objects backups | secure CKV_K8S_35,CKV_K8S_13 || { echo "checkov refuses the jobs of a schedule" >&2; exit 1; }
}

check_monitoring() {
  "$promtool" check rules "$chart"/monitoring/{rules,operator-rules}.yaml >/dev/null
  (cd "$chart/monitoring" && "$promtool" test rules {rules,operator-rules}.test.yaml) >/dev/null
}

# has_health EXPECTED KIND STATUS: Argo CD judges a resource of generation 2 that has this status.
has_health() {
  local resource="{apiVersion: kotoba.dev/v1alpha1, kind: $2, metadata: {name: a, generation: 2}, status: $3}" answer
  answer=$("$argocd" admin settings resource-overrides health <(echo "$resource") --argocd-cm-path docs/examples/argocd-health.yaml 2>&1) || true
  [[ $answer == *"STATUS: $1"* ]] || { echo "Argo CD should call $resource $1, but says: $answer" >&2; exit 1; }
}

check_health() {
  local kind ready='{type: Ready, status: "True"}' waiting='{type: Ready, status: "False"}'
  for kind in KotobaCluster KotobaBackup KotobaBackupSchedule KotobaDatabase KotobaUser; do
    has_health Healthy "$kind" "{observedGeneration: 2, conditions: [$ready, {type: Stalled, status: 'False'}]}"
    has_health Degraded "$kind" "{observedGeneration: 2, conditions: [$waiting, {type: Stalled, status: 'True'}]}"
  done
  has_health Progressing KotobaCluster null
  has_health Progressing KotobaCluster "{observedGeneration: 1, conditions: [$ready]}"
  has_health Progressing KotobaCluster "{observedGeneration: 2, conditions: [$waiting]}"
  local suspended="{observedGeneration: 2, conditions: [{type: Ready, status: 'False', reason: Suspended}, {type: Stalled, status: 'True'}]}"
  has_health Suspended KotobaCluster "$suspended"
  has_health Suspended KotobaBackupSchedule "$suspended"
  has_health Degraded KotobaUser "$suspended"
}

helm=$(tool helm)
kubeconform=$(tool kubeconform)
schemas=$(tool schemas)
kube_score=$(tool kube-score)
promtool=$(tool promtool)
checkov=$(tool checkov)
if [[ $helm ]]; then check_chart; else missing "the chart is not checked without helm"; fi
if [[ $helm && $kubeconform && $schemas ]]; then check_schemas; else missing "schemas are not checked without kubeconform"; fi
if [[ $helm && $kube_score ]]; then check_practice; else missing "good practice is not checked without kube-score"; fi
if [[ $helm && $checkov ]]; then check_security; else missing "the security of manifests is not checked without checkov"; fi
if [[ $promtool ]]; then check_monitoring; else missing "the alerts are not checked without promtool"; fi
argocd=$(conda_program argocd argocd-3 argocd-cli=3 || true)
if [[ $argocd ]]; then check_health; else missing "the health checks are not tested without argocd"; fi

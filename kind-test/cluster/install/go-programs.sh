# shellcheck shell=bash
# Installs the other Go programs, and builds those that have no package; sourced by install.sh.
# etcd comes from its module, because Debian and conda-forge have only 3.4. That module, as promtool's, has replace
# directives, which `go install` refuses, so a small main module requires it.

go_install() {
  need_go
  GOBIN=$1 go install -trimpath -ldflags '-s -w' "$2"
}

# Each takes OUT_DIR.
build_helm() { from_conda "$1" "kubernetes-helm=$HELM_VERSION" helm || go_install "$1" "helm.sh/helm/v3/cmd/helm@v$HELM_VERSION"; }
build_kubeconform() { go_install "$1" "github.com/yannh/kubeconform/cmd/kubeconform@v$KUBECONFORM_VERSION"; }
build_kube-score() { go_install "$1" "github.com/zegl/kube-score/cmd/kube-score@v$KUBE_SCORE_VERSION"; }
build_local_path() { go_install "$1" "github.com/rancher/local-path-provisioner@v$LOCAL_PATH_VERSION"; }

build_etcd() { go_build "$1/etcd" "go.etcd.io/etcd/server/v3 v$ETCD_VERSION" go.etcd.io/etcd/server/v3; }

# The build leaves out the discovery of services, which brings the clients of every cloud.
build_promtool() {
  from_debian "$1" prometheus promtool && return
  go_build "$1/promtool" "github.com/prometheus/prometheus v$PROMETHEUS_MODULE_VERSION" \
    github.com/prometheus/prometheus/cmd/promtool -tags remove_all_sd
}

# With the plugins that up/addons.sh names, and those that they need: all of them bring the clients of every cloud, too.
build_coredns() {
  from_conda "$1" "coredns=$CONDA_COREDNS_VERSION" coredns && return
  go_build "$1/coredns" "github.com/coredns/coredns v$COREDNS_VERSION" . <<'PROGRAM'
package main

import (
	"github.com/coredns/coredns/coremain"
	_ "github.com/coredns/coredns/plugin/bind"
	_ "github.com/coredns/coredns/plugin/errors"
	_ "github.com/coredns/coredns/plugin/kubernetes"
	_ "github.com/coredns/coredns/plugin/ready"
)

func main() { coremain.Run() }
PROGRAM
}

# The program prints Flux's verdict on the object in the JSON file that its argument names.
build_kstatus() {
  go_build "$1/kstatus" "github.com/fluxcd/cli-utils v$KSTATUS_VERSION" . <<'PROGRAM'
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func main() {
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	var object unstructured.Unstructured
	if err := object.UnmarshalJSON(text); err != nil {
		log.Fatal(err)
	}
	result, err := status.Compute(&object)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s: %s\n", result.Status, result.Message)
}
PROGRAM
}

# go_build OUT_FILE REQUIREMENT PACKAGE [FLAG...]: the package "." is read from the standard input.
go_build() {
  local module out=$1 requirement=$2 package=$3
  shift 3
  need_go
  module=$(mktemp -d "$PROGRAMS/module.XXXXXX")
  printf 'module kotoba.invalid/program\n\ngo 1.26\n\nrequire %s\n' "$requirement" >"$module/go.mod"
  [[ $package != . ]] || cat >"$module/main.go"
  (cd "$module" && go build -mod=mod -trimpath -ldflags '-s -w' "$@" -o "$out" "$package")
  rm -rf "$module"
}

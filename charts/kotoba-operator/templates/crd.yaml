{{- /*
A template and not a file in crds/: Helm installs what is there but never upgrades it. Kept on removal, because with
the CRD every KotobaCluster would go; for the same reason the guard rails refuse its deletion while the operator is there.
*/ -}}
{{- if and .Values.crds.enabled .Values.rbac.clusterWide }}
{{- range $file, $_ := .Files.Glob "crds-source/*.yaml" }}
{{- $crd := $.Files.Get $file | fromYaml }}
{{- $_ := set $crd.metadata "annotations" (dict "helm.sh/resource-policy" "keep" "kotoba.dev/deletion-protection" "true") }}
{{- $_ := set $crd.metadata "labels" (include "kotoba-operator.labels" $ | fromYaml) }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}

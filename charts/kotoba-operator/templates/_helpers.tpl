{{/* Name of the operator's objects: the release's, unless it says "kotoba-operator" already. */}}
{{- define "kotoba-operator.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride -}}
{{- else if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* The label by which clusters' network policies let the operator in: app.kubernetes.io/name must stay "kotoba-operator". */}}
{{- define "kotoba-operator.selector" -}}
app.kubernetes.io/name: kotoba-operator
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "kotoba-operator.labels" -}}
{{ include "kotoba-operator.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/component: operator
app.kubernetes.io/part-of: kotoba
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end -}}

{{- define "kotoba-operator.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "kotoba-operator.fullname" .) -}}
{{- end -}}

{{- define "kotoba-operator.image" -}}
{{- $tagged := printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{ list $tagged .Values.image.digest | compact | join "@" | quote }}
{{- end -}}

{{/* The namespaces that the operator works in, as JSON; empty for all. Without cluster-wide rights the default is its own. */}}
{{- define "kotoba-operator.watched" -}}
{{- .Values.watchNamespaces | default (ternary list (list .Release.Namespace) .Values.rbac.clusterWide) | toJson -}}
{{- end -}}

{{/* Not empty where the platform gives pods their user and group. */}}
{{- define "kotoba-operator.assignedUsers" -}}
{{- $chosen := toString .Values.openShift -}}
{{- if or (eq $chosen "true") (and (eq $chosen "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
true
{{- end -}}
{{- end -}}

{{/* What the operator and its check must agree on: where the lease is, and which namespaces are watched. */}}
{{- define "kotoba-operator.environment" -}}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: KOTOBA_WATCH_NAMESPACES
  value: {{ include "kotoba-operator.watched" . | fromJsonArray | join "," | quote }}
- name: KOTOBA_LEASE_NAME
  value: {{ include "kotoba-operator.fullname" . }}
{{- end -}}

{{- define "kotoba-operator.podSecurity" -}}
{{- if include "kotoba-operator.assignedUsers" . -}}
{{- omit .Values.podSecurityContext "runAsUser" "runAsGroup" | toYaml -}}
{{- else -}}
{{- toYaml .Values.podSecurityContext -}}
{{- end -}}
{{- end -}}

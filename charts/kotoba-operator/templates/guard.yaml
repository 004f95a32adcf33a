{{- /*
Guard rails: what an API server refuses although RBAC allows it. The rules are the files of guard/; here is who is who.
ValidatingAdmissionPolicies are part of Kubernetes from 1.30 on, and need no webhook that could be down.
*/ -}}
{{- if and .Values.guard.enabled .Values.rbac.clusterWide (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
{{- $name := printf "%s-%s" (include "kotoba-operator.fullname" .) .Release.Namespace }}
{{- $labels := include "kotoba-operator.labels" . }}
{{- $operator := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "kotoba-operator.serviceAccount" .) }}
{{- $groups := .Values.guard.breakGlassGroups }}
{{- $emergency := "" }}
{{- if $groups }}
{{- $emergency = printf "In an emergency: kubectl --as=$USER --as-group=%s --as-group=system:masters" (first $groups) }}
{{- end }}
{{- range $rule := list "stateful-sets" "scale" "volumes" "clusters" "copies" }}
{{- $spec := $.Files.Get (printf "guard/%s.yaml" $rule) | fromYaml }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-{{ $rule }}
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  variables:
    - name: operators
      expression: {{ prepend $.Values.guard.allowedUsers $operator | toJson | quote }}
    - name: controllers
      expression: {{ $.Values.guard.controllers | toJson | quote }}
    - name: breakGlassGroups
      expression: {{ $groups | toJson | quote }}
    - name: emergency
      expression: {{ $emergency | toJson | quote }}
  {{- toYaml $spec | nindent 2 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-{{ $rule }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-{{ $rule }}
  validationActions: [{{ eq $rule "copies" | ternary "Warn" "Deny" }}]
  {{- with $.Values.watchNamespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{- toYaml . | nindent 12 }}
  {{- end }}
{{- end }}
{{- end }}

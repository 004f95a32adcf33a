{{- /* Kubernetes adds these rules to its roles view, edit and admin; each of those has the rules of the one before, too. */ -}}
{{- if and .Values.rbac.clusterWide .Values.rbac.userRoles }}
{{- range $role := list "view" "edit" "admin" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "kotoba-operator.fullname" $ }}-{{ $.Release.Namespace }}-{{ $role }}
  labels:
    {{- include "kotoba-operator.labels" $ | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-{{ $role }}: "true"
rules:
  {{- if eq $role "view" }}
  - apiGroups: [kotoba.dev]
    resources: [kotobaclusters, kotobaclusters/status, kotobaclusters/scale, kotobabackups, kotobabackupschedules, kotobadatabases, kotobausers]
    verbs: [get, list, watch]
  {{- else if eq $role "edit" }}
  - apiGroups: [kotoba.dev]
    resources: [kotobaclusters, kotobabackups, kotobabackupschedules, kotobadatabases, kotobausers]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [kotoba.dev]
    resources: [kotobaclusters/scale]
    verbs: [update, patch]
  {{- else }}
  # An admin can grant only rights that it has: with these it can install an operator for its own namespace.
  - apiGroups: [kotoba.dev]
    resources:
      [kotobaclusters/status, kotobaclusters/finalizers, kotobabackups/status, kotobabackups/finalizers, kotobabackupschedules/status, kotobabackupschedules/finalizers]
    verbs: [update, patch]
  - apiGroups: [kotoba.dev]
    resources: [kotobadatabases/status, kotobausers/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  {{- end }}
{{- end }}
{{- end }}

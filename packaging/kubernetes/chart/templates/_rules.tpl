{{/*
Applies a block of rules.yaml to a block of values, which it changes in place. Afterwards every nested block exists, and
every value has its type or is absent. Takes the review, the rules, the values, and their path with a final dot.

The review has the chart's context as `root` and rules.yaml as `table`. It collects messages by path in `refusals`,
`unknown` and `notes`, the values that have another name in `renamed`, and their paths as given in `origins`.
*/}}
{{- define "proconsul.reviewBlock" -}}
{{- $review := index . 0 }}{{ $rules := index . 1 }}{{ $values := index . 2 }}{{ $prefix := index . 3 }}
{{- range $key, $value := $values }}
  {{- if not (hasKey $rules $key) }}
    {{- include "proconsul.reviewUnknown" (list $review $rules $values $key (print $prefix $key)) }}
    {{- $_ := unset $values $key }}
  {{- end }}
{{- end }}
{{- range $key, $rule := omit $rules "*" }}
  {{- $path := print $prefix $key }}
  {{- $value := get $values $key }}
  {{- if kindIs "map" $rule }}
    {{- if not (kindIs "map" $value) }}
      {{- if or $value (kindIs "bool" $value) }}
        {{- $_ := set $review.refusals $path (printf "It has to be a map. Its keys are %s." (omit $rule "*" | keys | sortAlpha | join ", ")) }}
      {{- end }}
      {{- $_ := set $values $key dict }}
    {{- end }}
    {{- include "proconsul.reviewBlock" (list $review $rule (get $values $key) (print $path ".")) }}
  {{- else if kindIs "slice" $rule }}
    {{- if hasKey $values $key }}{{ include "proconsul.reviewList" (list $review (first $rule) $values $key $path) }}{{ end }}
  {{- else if or (hasKey $values $key) (contains " default " $rule) }}
    {{- include "proconsul.reviewValue" (list $review $rule $values $key $path) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* This and the next two take the review, the rule, the block of values, the key in it, and the value's path. */}}
{{- define "proconsul.reviewList" -}}
{{- $review := index . 0 }}{{ $rule := index . 1 }}{{ $values := index . 2 }}{{ $key := index . 3 }}{{ $path := index . 4 }}
{{- $elements := get $values $key | default list }}
{{- if kindIs "string" $elements }}{{ $elements = (printf "value:%s" (nindent 2 $elements) | fromYaml).value | default $elements }}{{ end }}
{{- if not (kindIs "slice" $elements) }}{{ $elements = list $elements }}{{ end }}
{{- $reviewed := list }}
{{- range $index, $element := $elements }}
  {{- if and (kindIs "string" $element) (hasKey $rule "host") }}{{ $element = dict "host" $element }}{{ end }}
  {{- $place := printf "[%d]" $index }}
  {{- $holder := dict $place $element }}
  {{- include "proconsul.reviewBlock" (list $review (dict $place $rule) $holder $path) }}
  {{- $element = get $holder $place }}
  {{- range $needed, $_ := pick $rule "name" "type" "port" }}
    {{- if not (get $element $needed) }}
      {{- $_ := merge $review.refusals (dict (print $path $place "." $needed) "It is missing. Give one to every element of the list.") }}
    {{- end }}
  {{- end }}
  {{- $reviewed = append $reviewed $element }}
{{- end }}
{{- $_ := set $values $key $reviewed }}
{{- end }}

{{- define "proconsul.reviewValue" -}}
{{- $review := index . 0 }}{{ $words := index . 1 | splitList " " }}{{ $values := index . 2 }}{{ $key := index . 3 }}{{ $path := index . 4 }}
{{- $type := first $words }}
{{- $value := get $values $key }}
{{- $isGiven := not (has (toJson $value) (list "null" `""`)) }}
{{- if has $type (list "ignored" "refused") }}
  {{- $asks := regexReplaceAll `"[^"]*":|null|false|"-?"|[][{},0]` (toJson $value) "" }}
  {{- if has "unless" $words }}{{ $asks = and $isGiven (ne (toString $value) (last $words)) }}{{ end }}
  {{- if $asks }}{{ $_ := set (eq $type "ignored" | ternary $review.notes $review.refusals) $path (get $review.table.reasons (index $words 1)) }}{{ end }}
{{- else if ne $type "unused" }}
  {{- $options := dict }}
  {{- range rest $words | chunk 2 }}{{ $_ := set $options (first .) (last .) }}{{ end }}
  {{- if and (not $isGiven) (eq (toString $options.default) "-") }}{{ $value = "-" }}{{ $isGiven = true }}{{ end }}
  {{- $result := dict }}
  {{- if and $isGiven (not (and (eq $type "bool") (eq (toString $value) "-"))) }}
    {{- include "proconsul.convert" (list $review.root $type $value $result) }}
    {{- if $result.missing }}
      {{- $_ := set $review.refusals $path (printf "It refers to %s, which is not defined here. Write the text in its place." $result.missing) }}
    {{- else if not (hasKey $result "value") }}
      {{- $expected := get $review.table.types $type | default (printf "one of %s" (replace "|" ", " $type)) }}
      {{- $_ := set $review.refusals $path (printf "It has to be %s.%s" $expected ($result.error | default "")) }}
    {{- else if and $options.as (not (has (toJson $result.value) (list "[]" "{}"))) }}
      {{- $_ := set $review.renamed $options.as $result.value }}
      {{- $_ := set $review.origins $options.as $path }}
    {{- end }}
  {{- end }}
  {{- if hasKey $result "value" }}{{ $_ := set $values $key $result.value }}
  {{- else if and $options.default (ne $options.default "-") }}{{ $_ := set $values $key (print "value: " $options.default | fromYaml).value }}
  {{- else if has $type (list "text" "name") }}{{ $_ := set $values $key "" }}
  {{- else }}{{ $_ := unset $values $key }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "proconsul.reviewUnknown" -}}
{{- $review := index . 0 }}{{ $rules := index . 1 }}{{ $values := index . 2 }}{{ $key := index . 3 }}{{ $path := index . 4 }}
{{- $similar := include "proconsul.similarKey" (list $key (keys $rules | sortAlpha)) }}
{{- $advice := "Correct or remove it. The chart's rules.yaml lists all values." }}
{{- if $similar }}{{ $advice = printf "Did you mean %s%s?" (trimSuffix $key $path) $similar }}
{{- else if and (ne $key "enabled") (hasKey $review.table.values.global $key) }}{{ $advice = printf "Did you mean global.%s?" $key }}
{{- else if hasKey $review.table.values $key }}{{ $advice = printf "Did you mean %s at the top level?" $key }}
{{- end }}
{{- $message := print "The chart has no such value. " $advice }}
{{- if and (hasKey $rules "*") (not $similar) }}{{ include "proconsul.reviewValue" (list $review (get $rules "*") $values $key $path) }}
{{- else if has (get $values $key | toJson) (list "null" `""` "[]" "{}") }}{{ $_ := set $review.notes $path $message }}
{{- else }}{{ $_ := set $review.unknown $path $message }}
{{- end }}
{{- end }}

{{/* The key that a mistyped one probably stands for: it has the same first letter, and nearly the same others in any order. */}}
{{- define "proconsul.similarKey" -}}
{{- $key := first . | lower }}
{{- $best := "" }}
{{- $limit := lt (len $key) 6 | ternary 2 3 }}
{{- range $candidate := last . }}
  {{- if hasPrefix (trunc 1 $key) (lower $candidate) }}
    {{- $distance := 0 }}
    {{- range print $key (lower $candidate) | splitList "" | uniq }}
      {{- $surplus := sub (splitList . $key | len) (lower $candidate | splitList . | len) }}
      {{- $distance = max $surplus (sub 0 $surplus) | add $distance }}
    {{- end }}
    {{- if lt $distance $limit }}{{ $best = $candidate }}{{ $limit = $distance }}{{ end }}
  {{- end }}
{{- end }}
{{- $best }}
{{- end }}

{{/* Takes the chart's context, a type, a value, and a map. The map gets `value` if the value can be read as that type. */}}
{{- define "proconsul.convert" -}}
{{- $root := index . 0 }}{{ $type := index . 1 }}{{ $value := index . 2 }}{{ $result := index . 3 }}
{{- $isString := kindIs "string" $value }}
{{- $text := $isString | ternary $value (toJson $value) }}
{{- $fits := false }}
{{- /* HashiCorp's chart expands templates in strings. Other braces, such as those of a dashboard's URL, have to stay. */}}
{{- if and $isString (regexMatch "\\{\\{[^}]*(\\.Release\\.|\\.Values\\.|\"consul\\.|\"\\{\\{|`)" $text) }}
  {{- $text = regexReplaceAll `(template|include) "consul\.(full)?name" [.$]` $text `"consul"` }}
  {{- $known := merge (toJson $root.Values | fromJson) (dict "global" (pick $root.Values "datacenter" "domain" "logLevel" | merge (dict "name" "consul"))) }}
  {{- $missing := regexFind `(template|include) "consul\.[^"]*"` $text }}
  {{- range $reference := regexFindAll `\.Values(\.\w+)+` $text -1 }}
    {{- $part := $known }}
    {{- range splitList "." $reference | rest | rest }}
      {{- if and (kindIs "map" $part) (hasKey $part .) }}{{ $part = get $part . }}{{ else }}{{ $missing = $reference }}{{ end }}
    {{- end }}
  {{- end }}
  {{- if $missing }}{{ $_ := set $result "missing" $missing }}{{ else }}{{ $text = tpl $text (set (omit $root "Values") "Values" $known) }}{{ end }}
{{- end }}
{{- if has $type (list "bool" "switch") }}
  {{- if eq $text "-" }}{{ $text = dig "enabled" true ($root.Values.global | default dict) | toString | ne "false" | toString }}{{ end }}
  {{- $fits = has $text (list "true" "false") }}
  {{- $value = eq $text "true" }}
{{- else if has $type (list "number" "count" "port" "share") }}
  {{- $fits = regexMatch (get (dict "number" `^-?\d+(\.\d+)?$` "share" `^\d+%?$`) $type | default `^[1-9]\d*$`) $text }}
  {{- if not (hasSuffix "%" $text) }}{{ $value = float64 $text }}{{ end }}
  {{- if and $fits (eq $type "port") }}{{ $fits = le $value 65535.0 }}{{ end }}
{{- else if eq $type "texts" }}
  {{- if $isString }}{{ $value = regexMatch `^\s*(\[.*\]\s*$|- )` $text | ternary (printf "value:%s" (nindent 2 $text) | fromYaml).value (list (trim $text)) }}{{ end }}
  {{- $fits = kindIs "slice" $value }}
  {{- if $fits }}
    {{- range $value }}{{ if has (kindOf .) (list "map" "slice") }}{{ $fits = false }}{{ end }}{{ end }}
    {{- $value = compact $value | toStrings }}
  {{- end }}
{{- else if has $type (list "list" "map" "labels" "resources") }}
  {{- $empty := eq $type "list" | ternary list dict }}
  {{- if $isString }}
    {{- $parsed := printf "value:%s" ($text | replace "\t" " " | nindent 2) | fromYaml }}
    {{- with $parsed.Error }}{{ $_ := set $result "error" (printf " The string cannot be read (%s)." .) }}{{ end }}
    {{- $value = $parsed.value }}
  {{- end }}
  {{- $value = $value | default $empty }}
  {{- $fits = and (not $result.error) (eq (kindOf $value) (kindOf $empty)) }}
  {{- range $key, $member := and $fits (has $type (list "labels" "resources")) | ternary $value dict }}
    {{- if kindIs "invalid" $member }}{{ $_ := unset $value $key }}
    {{- else if eq $type "labels" }}{{ $_ := set $value $key (kindIs "string" $member | ternary $member (toJson $member)) }}
    {{- else if kindIs "map" $member }}
      {{- /* Kubernetes would read null as a quantity of zero. */}}
      {{- range $name, $amount := $member }}{{ if kindIs "invalid" $amount }}{{ $_ := unset $member $name }}{{ end }}{{ end }}
    {{- end }}
  {{- end }}
{{- else }}
  {{- $pattern := get (dict "text" "(?s).*" "name" "[a-z0-9][a-z0-9-]*") $type | default $type }}
  {{- $fits = and (or $isString (kindIs "float64" $value)) (regexMatch (printf "^(%s)$" $pattern) $text) }}
  {{- $value = $text }}
{{- end }}
{{- if $fits }}{{ $_ := set $result "value" $value }}{{ end }}
{{- end }}

{{/* Forgets what was found below a feature that is off, except about its switch. Takes the review and the feature's path. */}}
{{- define "proconsul.excuse" -}}
{{- $review := first . }}{{ $prefix := print (last .) "." }}
{{- range $found := list $review.refusals $review.notes }}
  {{- range keys $found }}{{ if and (hasPrefix $prefix .) (ne . (print $prefix "enabled")) }}{{ $_ := unset $found . }}{{ end }}{{ end }}
{{- end }}
{{- range $path, $message := $review.unknown }}
  {{- if and (hasPrefix $prefix $path) (not (hasSuffix ".enabled?" $message)) }}
    {{- $_ := set $review.notes $path $message }}
    {{- $_ := unset $review.unknown $path }}
  {{- end }}
{{- end }}
{{- end }}

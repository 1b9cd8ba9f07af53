import ProconsulCodec
import Testing

struct TextTemplateTests {
  private func fill(_ source: String) throws -> String {
    let data: Dynamic = ["A": "a", "Empty": "", "Yes": true, "List": ["x", "y"], "None": [], "In": ["B": "b"]]
    return try TextTemplate.fill(source) { data[$0] }
  }

  @Test(arguments: [
    ("{{.A}}}", "a}"), ("{{ .In.B }} {{ .Yes }} {{ .List }} {{-3}}", "b true [x y] -3"),
    ("1 \n{{- .A -}}\t\n 2", "1a2"), ("1 {{- /* }} */ -}} 2{{/* */}}", "12"),
    ("{{ if .Empty }}1{{ else if .None }}2{{ else }}3{{ end }}", "3"),
    ("{{ with .In }}{{ .B }}{{ $.A }}{{ end }}{{ with .Empty }}1{{ else }}{{ .A }}{{ end }}", "baa"),
    ("{{ range $i, $e := .List }}{{ if $i }},{{ end }}{{ $e }}{{ . }}{{ end }}", "xx,yy"),
    ("{{ range .None }}1{{ else }}2{{ end }}{{ range $e := .List }}{{ $e }}{{ end }}", "2xy"),
    ("{{ $v := 1 }}{{ if .Yes }}{{ $v = 2 }}{{ $v := 3 }}{{ end }}{{ $v }}", "2"),
    (#"{{ if and (ne .A "") (not .Empty) }}1{{ end }}{{ or .Empty "b" .Missing }}"#, "1b"),
    (#"{{ eq .A "b" `a` }} {{ gt (len .List) 1 }} {{ index .List 1 }}"#, "true true y"),
    (#"{{ .A | printf "%q:%d%%%s\n" "b" 1 }}{{ print 1 2 "c" }}"#, "\"b\":1%a\n1 2c"),
    (
      "{{ range .List }}{{ . }}{{ break }}1{{ end }}{{ range .List }}{{ if eq . `x` }}{{ continue }}{{ end }}{{ . }}{{ end }}",
      "xy"
    ),
    ("{{ $v := 1 }}{{ range .List }}{{ $v }}{{ $v := 2 }}{{ end }}", "11"),
    (
      #"{{ (or .Empty .In).B }} {{ slice .List 1 }} {{ slice "abc" 0 2 }} {{ "\x41\u0042" }} {{ 0x10 }}"#,
      "b [y] ab AB 16"
    ),
    (#"{{ printf "%03d|%-2s|%2s|%x" 7 "a" "b" 255 }}{{ println 1 "a" }}"#, "007|a | b|ff1 a\n"),
  ])
  func `Actions do what they do in Go`(source: String, text: String) throws { #expect(try fill(source) == text) }

  @Test(arguments: [
    ("\n{{ .Missing }}", "line 2: there is no field .Missing"), ("{{ if .A }}\n", "line 1: this if has no {{ end }}"),
    ("{{ end }}", "belongs to no if"), (#"{{ template "a" }}"#, #""template" is not supported"#),
    ("{{ range .A }}{{ end }}", "range needs a list"), ("{{ $x }}", "$x is not declared"),
    ("{{ break }}", "belongs to no range"), ("{{ slice .List 1 3 }}", "do not suit slice"),
    ("{{ print x }}", #"write it in quotes: "x""#),
    ("{{ }}", "a value is missing"),
    ("{{ eq .A 1 }}", "do not suit eq"), ("{{ index .List 2 }}", "do not suit index"), (#"{{ "a }}"#, "is not closed"),
    ("{{ (.A }}", "is not closed"), ("{{ .A .A }}", "only a function"), ("{{/* }}", "is not closed"),
    (String(repeating: "{{ if .A }}", count: 100), "nest too deeply"),
    ("{{ $a := .A }}" + String(repeating: "{{ $a = print $a $a }}", count: 40), "too large"),
  ])
  func `A mistake is reported with its line`(source: String, reason: String) {
    let error = #expect(throws: TemplateError.self) { try fill(source) }
    #expect(error?.description.contains(reason) == true, "\(String(describing: error))")
  }
}

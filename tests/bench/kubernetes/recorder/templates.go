package main

import (
	"bytes"
	"embed"
	"encoding/base64"
	"math/rand"
	"path"
	"text/template"
	"time"

	"sigs.k8s.io/yaml"
)

//go:embed manifests/*.yaml node.yaml
var files embed.FS

func randomBytes(random *rand.Rand, count int) []byte {
	result := make([]byte, count)
	random.Read(result)
	return result
}

func randomHex(digits int) string {
	result := make([]byte, digits)
	for i := range result {
		result[i] = "0123456789abcdef"[rand.Intn(16)]
	}
	return string(result)
}

func now() string { return time.Now().UTC().Format(time.RFC3339) }

// Returns the objects in a template of YAML documents. In the template, `pick` and `token` give the
// same results for the same seed, and `hex` gives new digits each time.
func render(file string, seed int, values any) (objects []object) {
	stable := rand.New(rand.NewSource(int64(seed)))
	parsed, err := template.New("").Funcs(template.FuncMap{
		"pick": func(choices ...any) any { return choices[stable.Intn(len(choices))] },
		"token": func(n int) string {
			return base64.RawURLEncoding.EncodeToString(randomBytes(stable, n))
		},
		"hex": randomHex,
		"now": now,
	}).ParseFS(files, "manifests/_parts.yaml", file)
	check(err)
	var text bytes.Buffer
	check(parsed.ExecuteTemplate(&text, path.Base(file), values))
	for _, document := range bytes.Split(text.Bytes(), []byte("\n---\n")) {
		var o object
		check(yaml.UnmarshalStrict(document, &o))
		objects = append(objects, o)
	}
	return objects
}

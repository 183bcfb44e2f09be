// Runs helm on the chart, against a mock of the Kubernetes API server.

//go:build chart

package manual

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// render gives the objects of the chart, or the reason why there are none. With live, the objects that a cluster has,
// it renders as helm upgrade does; without, as helm template does.
type render func(values string, live ...string) (string, error)

const kubeconfig = `current-context: mock
contexts: [{name: mock, context: {cluster: mock}}]
clusters: [{name: mock, cluster: {server: %q}}]
`

// helm returns a renderer that also runs helm lint, and checks every object against its Kubernetes type.
func helm(t *testing.T) render {
	t.Helper()
	program, chart := harness.Need(t, "/opt/helm/bin/helm"), filepath.Join(harness.Root(), "cmd/package/chart")
	schema := filepath.Join(t.TempDir(), "schema")
	build := exec.Command("go", "build", "-C", filepath.Join(harness.Root(), "e2e/chart"), "-pgo=off",
		"-gcflags=k8s.io/...=-N -l -dwarf=false", "-o", schema, ".") // unoptimized, which compiles faster
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return func(values string, live ...string) (string, error) {
		cluster := httptest.NewServer(apiServer(t, strings.Join(live, "\n---\n")))
		defer cluster.Close()
		home := t.TempDir()
		for name, text := range map[string]string{"values.yaml": values, "kubeconfig": fmt.Sprintf(kubeconfig, cluster.URL)} {
			if err := os.WriteFile(filepath.Join(home, name), []byte(text), 0o600); err != nil {
				return "", err
			}
		}
		run := func(args ...string) (string, error) {
			cmd := exec.Command(program, append(args, chart, "--namespace=default", "--values=values.yaml")...)
			cmd.Dir = home
			cmd.Env = []string{"HOME=" + home, "KUBECONFIG=" + filepath.Join(home, "kubeconfig")} // never the user's cluster
			out, err := cmd.CombinedOutput()
			return string(out), err
		}
		mode := "--dry-run=client"
		if len(live) > 0 {
			mode = "--dry-run=server"
		}
		objects, err := run("template", "cache", mode)
		if err != nil {
			return objects, err
		}
		if out, err := run("lint", "--strict"); err != nil {
			return out, err
		}
		check := exec.Command(schema)
		check.Stdin = strings.NewReader(objects)
		if out, err := check.CombinedOutput(); err != nil {
			return string(out), err
		}
		return objects, nil
	}
}

// apiServer answers the chart's lookups from the given YAML documents, which all belong to the default namespace.
func apiServer(t *testing.T, documents string) http.Handler {
	type fields = map[string]any
	replies := map[string]fields{} // by path
	for _, r := range []struct{ root, version, kind string }{{"/api/", "v1", "Secret"}, {"/apis/", "apps/v1", "StatefulSet"}} {
		plural := strings.ToLower(r.kind) + "s"
		collection, items := r.root+r.version+"/namespaces/default/"+plural, []fields{}
		for text := range strings.SplitSeq(documents, "\n---\n") {
			var object fields
			if err := yaml.Unmarshal([]byte(text), &object); err != nil {
				t.Error(err)
			}
			if object["kind"] != r.kind {
				continue
			}
			object["apiVersion"] = r.version
			if plain, ok := object["stringData"].(fields); ok { // as the API server stores a Secret
				data := fields{}
				for key, value := range plain {
					data[key] = base64.StdEncoding.EncodeToString([]byte(value.(string)))
				}
				object["data"] = data
				delete(object, "stringData")
			}
			replies[collection+"/"+object["metadata"].(fields)["name"].(string)] = object
			items = append(items, object)
		}
		replies[collection] = fields{"apiVersion": r.version, "kind": r.kind + "List", "items": items}
		replies[r.root+r.version] = fields{
			"kind": "APIResourceList", "groupVersion": r.version,
			"resources": []fields{{"name": plural, "kind": r.kind, "namespaced": true}},
		}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply, ok := replies[r.URL.Path]
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(reply); err != nil {
			t.Error(err)
		}
	})
}

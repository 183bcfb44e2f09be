// Command chart renders the Helm chart as helm template does, looks at it as helm lint does, and holds every object to the schema that Kubernetes has of its kind.
//
// Usage: chart DIRECTORY RELEASE VALUES [LIVE], the values in YAML. It writes the objects, or says what is wrong. With
// LIVE, which are objects in YAML, it renders as helm upgrade does against a cluster that has those objects.
package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/lint"
	"helm.sh/helm/v3/pkg/lint/support"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/yaml"
)

// kinds are what the chart may have.
var kinds = map[string]func() any{
	"v1 ConfigMap":                  func() any { return &corev1.ConfigMap{} },
	"v1 Secret":                     func() any { return &corev1.Secret{} },
	"v1 Service":                    func() any { return &corev1.Service{} },
	"apps/v1 StatefulSet":           func() any { return &appsv1.StatefulSet{} },
	"batch/v1 Job":                  func() any { return &batchv1.Job{} },
	"policy/v1 PodDisruptionBudget": func() any { return &policyv1.PodDisruptionBudget{} },
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 3 && len(args) != 4 {
		return errors.New("usage: chart DIRECTORY RELEASE VALUES [LIVE]")
	}
	c, err := loader.Load(args[0])
	if err != nil {
		return err
	}
	values, err := chartutil.ReadValues([]byte(args[2]))
	if err != nil {
		return err
	}
	release := chartutil.ReleaseOptions{Name: args[1], Namespace: "default", Revision: 1, IsInstall: true}
	all, err := chartutil.ToRenderValues(c, values, release, chartutil.DefaultCapabilities)
	if err != nil {
		return err
	}
	var files map[string]string
	if len(args) == 4 {
		files, err = engine.RenderWithClientProvider(c, all, liveObjects(args[3]))
	} else {
		files, err = engine.Render(c, all)
	}
	if err != nil {
		return err
	}
	for _, m := range lint.All(args[0], values, release.Namespace, true).Messages {
		if m.Severity > support.InfoSev {
			return m
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if strings.HasSuffix(name, ".txt") {
			continue
		}
		for object := range strings.SplitSeq(files[name], "\n---\n") {
			if strings.TrimSpace(object) == "" {
				continue
			}
			if err := check(object); err != nil {
				return fmt.Errorf("%s: %w\n%s", name, err, object)
			}
			fmt.Printf("---\n%s\n", strings.TrimSpace(object))
		}
	}
	return nil
}

// check reads an object into the type that Kubernetes has for it, where nothing may be left over.
func check(object string) error {
	var kind struct{ APIVersion, Kind string }
	if err := yaml.Unmarshal([]byte(object), &kind); err != nil {
		return err
	}
	typed := kinds[kind.APIVersion+" "+kind.Kind]
	if typed == nil {
		return fmt.Errorf("no schema for %q", kind)
	}
	return yaml.UnmarshalStrict([]byte(object), typed())
}

// Command chart checks Kubernetes objects against the Go types of their kinds.
//
// It reads YAML documents from standard input, and fails on an unknown kind, an unknown field or a value of the wrong type.
package main

import (
	"fmt"
	"io"
	"os"
	"strings"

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
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	objects, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	for object := range strings.SplitSeq(string(objects), "\n---\n") {
		if err := check(object); err != nil {
			return fmt.Errorf("%w\n%s", err, object)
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

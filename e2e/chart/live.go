// The objects that the chart's calls of lookup find.

package main

import (
	"context"
	"encoding/base64"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"
)

// liveObjects are YAML documents, all of one namespace. It is an engine.ClientProvider.
type liveObjects string

func (l liveObjects) GetClientFor(_, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	r := &resource{kind: kind}
	for text := range strings.SplitSeq(string(l), "\n---\n") {
		var o unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
			return nil, false, err
		}
		if o.GetKind() != kind {
			continue
		}
		plain, _, err := unstructured.NestedStringMap(o.Object, "stringData")
		if err != nil {
			return nil, false, err
		}
		for key, value := range plain { // as the API server stores a Secret
			if err := unstructured.SetNestedField(o.Object, base64.StdEncoding.EncodeToString([]byte(value)), "data", key); err != nil {
				return nil, false, err
			}
		}
		delete(o.Object, "stringData")
		r.items = append(r.items, o)
	}
	return r, false, nil
}

// resource has the objects of one kind. Only the methods that lookup calls are implemented.
type resource struct {
	dynamic.NamespaceableResourceInterface
	kind  string
	items []unstructured.Unstructured
}

func (r *resource) Get(_ context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	for i := range r.items {
		if r.items[i].GetName() == name {
			return &r.items[i], nil
		}
	}
	return nil, apierrors.NewNotFound(schema.GroupResource{Resource: r.kind}, name)
}

func (r *resource) List(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	return &unstructured.UnstructuredList{Items: r.items}, nil
}

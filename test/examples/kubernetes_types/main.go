// Command kubernetes_types reads Kubernetes manifests as the published types have them: a field that is
// misspelt, in the wrong place or of another type is an error, as is a selector that finds none of
// the pods.
//
//	go run . ../../../examples/kubernetes/*.yaml
package main

import (
	"bytes"
	"fmt"
	"os"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

// pods is what the selectors of a file are to find: the labels of the StatefulSet's pods.
type pods struct {
	labels    labels.Set
	selectors map[string]*meta.LabelSelector
}

func (p *pods) note(object any) {
	switch it := object.(type) {
	case *core.Service:
		p.selectors["Service"] = &meta.LabelSelector{MatchLabels: it.Spec.Selector}
	case *apps.StatefulSet:
		p.labels = it.Spec.Template.Labels
		p.selectors["StatefulSet"] = it.Spec.Selector
		if apart := it.Spec.Template.Spec.Affinity; apart != nil && apart.PodAntiAffinity != nil {
			for _, term := range apart.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
				p.selectors["podAntiAffinity"] = term.LabelSelector
			}
		}
	case *policy.PodDisruptionBudget:
		p.selectors["PodDisruptionBudget"] = it.Spec.Selector
	case *networking.NetworkPolicy:
		p.selectors["NetworkPolicy"] = &it.Spec.PodSelector
	}
}

func (p *pods) check() error {
	for of, selector := range p.selectors {
		found, err := meta.LabelSelectorAsSelector(selector)
		if err != nil {
			return fmt.Errorf("%s: %w", of, err)
		}
		if found.Empty() || !found.Matches(p.labels) {
			return fmt.Errorf("%s: its selector %q does not find the nodes", of, found)
		}
	}
	return nil
}

func read(document []byte) (any, error) {
	var kind meta.TypeMeta
	if err := yaml.Unmarshal(document, &kind); err != nil {
		return nil, err
	}
	name := kind.APIVersion + " " + kind.Kind
	known := map[string]any{
		"v1 Service":                         &core.Service{},
		"apps/v1 StatefulSet":                &apps.StatefulSet{},
		"batch/v1 Job":                       &batch.Job{},
		"policy/v1 PodDisruptionBudget":      &policy.PodDisruptionBudget{},
		"networking.k8s.io/v1 NetworkPolicy": &networking.NetworkPolicy{},
	}
	object, found := known[name]
	if !found {
		return nil, fmt.Errorf("%q: not known here", name)
	}
	if err := yaml.UnmarshalStrict(document, object); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	fmt.Println("ok -", name)
	return object, nil
}

func check(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	nodes := pods{selectors: map[string]*meta.LabelSelector{}}
	for _, document := range bytes.Split(text, []byte("\n---\n")) {
		object, err := read(document)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		nodes.note(object)
	}
	if err := nodes.check(); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func main() {
	code := 0
	if len(os.Args) == 1 {
		fmt.Fprintln(os.Stderr, "usage: kubernetes_types MANIFEST...")
		os.Exit(64)
	}
	for _, path := range os.Args[1:] {
		if err := check(path); err != nil {
			fmt.Fprintln(os.Stderr, "not ok -", err)
			code = 1
		}
	}
	os.Exit(code)
}

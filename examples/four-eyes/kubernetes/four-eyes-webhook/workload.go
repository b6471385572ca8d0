package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// templatePaths says where each kind has its pod, by group and kind.
var templatePaths = map[string][]string{
	"/Pod":                   {},
	"/ReplicationController": {"spec", "template"},
	"apps/Deployment":        {"spec", "template"},
	"apps/ReplicaSet":        {"spec", "template"},
	"apps/StatefulSet":       {"spec", "template"},
	"apps/DaemonSet":         {"spec", "template"},
	"batch/Job":              {"spec", "template"},
	"batch/CronJob":          {"spec", "jobTemplate", "spec", "template"},
}

// pod is a pod, or the template for the pods of a workload.
type pod struct {
	Metadata struct{ Annotations map[string]string }
	Spec     struct {
		Containers, InitContainers, EphemeralContainers []container
		Volumes                                         []struct {
			Name  string
			Image *struct{ Reference string }
		}
	}
}

type container struct {
	Name, Image   string
	Command, Args []string
}

func podOf(object json.RawMessage, path []string) (*pod, error) {
	for _, name := range path {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(object, &fields); err != nil {
			return nil, err
		}
		object = fields[name]
	}
	var p pod
	if err := json.Unmarshal(object, &p); err != nil {
		return nil, err
	}
	if len(p.Spec.Containers) == 0 {
		return nil, errors.New("it has no containers")
	}
	return &p, nil
}

// need is a part of a pod that needs an approval.
type need struct{ part, image, change string }

func (p *pod) needs(namespace string) []need {
	var all []need
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers, p.Spec.EphemeralContainers) {
		change := fmt.Sprintf("in %s run %s", namespace, c.Image) + words("command", c.Command) + words("args", c.Args)
		all = append(all, need{"container " + c.Name, c.Image, change})
	}
	for _, v := range p.Spec.Volumes {
		if v.Image != nil {
			all = append(all, need{"volume " + v.Name, v.Image.Reference, fmt.Sprintf("in %s mount %s", namespace, v.Image.Reference)})
		}
	}
	return all
}

// words writes a list so that no other list looks the same, and all its characters are visible.
func words(name string, list []string) string {
	if len(list) == 0 {
		return ""
	}
	quoted := make([]string, len(list))
	for i, word := range list {
		quoted[i] = fmt.Sprintf("%+q", word)
	}
	return fmt.Sprintf(" %s [%s]", name, strings.Join(quoted, ","))
}

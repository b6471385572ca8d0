package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/podlog"
)

func newLogs(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "logs [NETWORK]", Short: "Show or follow the logs of all nodes of a network",
		Long: `Shows the last log lines of all nodes, sorted by time. Each begins with the name of
the pod. Logs contain no private data. With --follow, nodes that start later are
shown too.`,
		Example: "  kubectl synod logs bank --since 10m\n  kubectl synod logs bank --follow",
		Args:    args(0, 1),
	}
	follow := c.Flags().BoolP("follow", "f", false, "print new lines as they arrive, until interrupted")
	tail := c.Flags().Int64("tail", 100, "`number` of earlier lines of each node")
	since := c.Flags().Duration("since", 0, "only lines that are not older, such as 10m")
	c.RunE = func(cmd *cobra.Command, given []string) error {
		cl, n, err := p.network(cmd.Context(), given)
		if err != nil {
			return err
		}
		l := logs{p: p, c: cl, network: n, options: corev1.PodLogOptions{Timestamps: true, TailLines: tail}, shown: map[string]time.Time{}}
		if *since > 0 {
			l.options.SinceTime = &metav1.Time{Time: time.Now().Add(-*since)}
		}
		for {
			if err := l.print(cmd.Context()); err != nil || !*follow {
				return err
			}
			if ctxtime.Sleep(cmd.Context(), pollEvery) != nil {
				return nil //nolint:nilerr // an interrupt is how --follow ends
			}
		}
	}
	return c
}

// logs prints the log lines of a network's nodes.
type logs struct {
	p       *session
	c       *cluster
	network *v1alpha1.Network
	options corev1.PodLogOptions
	shown   map[string]time.Time // by pod, the time of the last printed line
}

// print prints the lines of all nodes that it has not printed yet.
func (l *logs) print(ctx context.Context) error {
	pods, err := l.c.pods.Pods(l.network.Namespace).List(ctx, metav1.ListOptions{LabelSelector: v1alpha1.LabelNetwork + "=" + l.network.Name})
	if err != nil {
		return err
	}
	if len(pods.Items) == 0 && len(l.shown) == 0 {
		return hint.Add(fmt.Errorf("%s has no running nodes", l.network.Name), "kubectl synod status "+l.network.Name+" -n "+l.network.Namespace+" says why")
	}
	var all []line
	var mu sync.Mutex
	var reads sync.WaitGroup
	problems := make([]error, len(pods.Items))
	for i, pod := range pods.Items {
		reads.Go(func() {
			lines, err := l.read(ctx, &pod)
			problems[i] = err
			mu.Lock()
			defer mu.Unlock()
			all = append(all, lines...)
		})
	}
	reads.Wait()
	slices.SortStableFunc(all, func(a, b line) int { return a.time.Compare(b.time) })
	for _, one := range all {
		if _, err := fmt.Fprintf(l.p.out, "%s %s\n", one.pod, one.text); err != nil {
			return err
		}
		l.shown[one.pod] = one.time
	}
	return errors.Join(problems...)
}

// line is one line of a pod's log.
type line struct {
	pod  string
	time time.Time
	text string
}

// read returns the new lines of a pod. A pod that has not started, or is gone, has none.
func (l *logs) read(ctx context.Context, pod *corev1.Pod) ([]line, error) {
	o := l.options
	o.Container = v1alpha1.ContainerOf(pod)
	last := l.shown[pod.Name]
	if !last.IsZero() { // the API server knows only seconds here
		o.SinceTime, o.TailLines = &metav1.Time{Time: last}, nil
	}
	stream, err := l.c.pods.Pods(pod.Namespace).GetLogs(pod.Name, &o).Stream(ctx)
	if apierrors.IsBadRequest(err) || apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("log of %s: %w", pod.Name, err)
	}
	defer stream.Close()
	return readLines(pod.Name, stream, last)
}

// readLines returns the lines of a log that are newer than last.
func readLines(pod string, log io.Reader, last time.Time) ([]line, error) {
	var lines []line
	for one, err := range podlog.After(last, log) {
		if err != nil {
			return nil, fmt.Errorf("log of %s: %w", pod, err)
		}
		lines = append(lines, line{pod, one.Time, printable.LogLine(strings.TrimSuffix(one.Text, "\n"))})
	}
	return lines, nil
}

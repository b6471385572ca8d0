package management

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/podlog"
	"synod/operator/internal/resources"
)

const (
	// logFirstLines is the number of lines of a node that are fetched first.
	logFirstLines = 2000
	// logFetchMax bounds what is fetched of one node at once, in bytes.
	logFetchMax = 1 << 20
	// logFileMax bounds the copy of a node's log, in bytes. There is one older file of the same size.
	logFileMax = 1 << 20
	// logPause is the shortest time between two requests for the log of one node.
	logPause = time.Second
	// logTimeout bounds one request.
	logTimeout = 10 * time.Second
	// logsKept is how long the copies of a network are kept after they were last read.
	logsKept = 10 * time.Minute
)

// logs copies the logs of nodes from the API server to files while somebody reads them. The server reads
// these files as it reads those of nodes on its own machine.
type logs struct {
	dir  string
	pods kubernetes.Interface

	mu       sync.Mutex
	networks map[string]*networkLogs // guarded by mu, by key
}

// networkLogs are the copies of one network.
type networkLogs struct {
	mu    sync.Mutex
	read  time.Time         // when somebody read them last
	nodes map[int]*nodeCopy // guarded by mu, by ordinal
}

// nodeCopy is the copy of one node's log.
type nodeCopy struct {
	asked time.Time // when it was fetched last
	last  time.Time // of the last line
}

// files returns the files with the log lines of a network's nodes, by ordinal.
func (l *logs) files(ctx context.Context, n model.Network) (map[int]string, error) {
	key := resources.Key(n.ID)
	l.mu.Lock()
	all := l.networks[key]
	if all == nil {
		all = &networkLogs{nodes: map[int]*nodeCopy{}}
		l.networks[key] = all
	}
	l.mu.Unlock()
	all.mu.Lock()
	defer all.mu.Unlock()
	all.read = time.Now()
	dir := filepath.Join(l.dir, filepath.FromSlash(key))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("directory for logs: %w", err)
	}
	for _, node := range n.Status.Nodes {
		c := all.nodes[node.Ordinal]
		if c == nil {
			c = &nodeCopy{}
			all.nodes[node.Ordinal] = c
		}
		if time.Since(c.asked) < logPause {
			continue
		}
		c.asked = time.Now()
		if err := l.fetch(ctx, key, node.Ordinal, c, logFile(dir, node.Ordinal)); err != nil {
			return nil, fmt.Errorf("log of node %d: %w", node.Ordinal, err)
		}
	}
	files := map[int]string{}
	for ordinal := range all.nodes {
		name := logFile(dir, ordinal)
		if _, err := os.Stat(name); err == nil {
			files[ordinal] = name
		}
	}
	return files, nil
}

func logFile(dir string, ordinal int) string { return filepath.Join(dir, strconv.Itoa(ordinal)+".log") }

// fetch appends the new lines of a node to its file. A node whose pod is gone keeps its file.
func (l *logs) fetch(ctx context.Context, key string, ordinal int, c *nodeCopy, name string) error {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	options := &corev1.PodLogOptions{Container: v1alpha1.ContainerNode, Timestamps: true, LimitBytes: ptr.To(int64(logFetchMax)), TailLines: ptr.To(int64(logFirstLines))}
	if !c.last.IsZero() {
		options.SinceTime, options.TailLines = ptr.To(metav1.NewTime(c.last)), nil // in whole seconds
	}
	namespace, network, _ := strings.Cut(key, "/")
	stream, err := l.pods.CoreV1().Pods(namespace).GetLogs(fmt.Sprintf("%s-%d", network, ordinal), options).Stream(ctx)
	if apierrors.IsNotFound(err) || apierrors.IsBadRequest(err) { // gone, or not started yet
		return nil
	}
	if err != nil {
		return err
	}
	defer stream.Close()
	if info, err := os.Stat(name); err == nil && info.Size() > logFileMax {
		if err := os.Rename(name, name+".1"); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600) //nolint:gosec // a file in the operator's own directory
	if err != nil {
		return err
	}
	return errors.Join(copyNew(f, stream, &c.last), f.Close())
}

// copyNew copies the lines that are newer than last, without the time that the API server adds, and sets
// last.
func copyNew(to io.Writer, from io.Reader, last *time.Time) error {
	out := bufio.NewWriter(to)
	for line, err := range podlog.After(*last, from) {
		if err != nil || !strings.HasSuffix(line.Text, "\n") { // an incomplete line is fetched again
			break
		}
		*last = line.Time
		if _, err := out.WriteString(line.Text); err != nil {
			return err
		}
	}
	return out.Flush()
}

// tidy removes the copies that nobody reads, until ctx ends.
func (l *logs) tidy(ctx context.Context) error {
	tick := time.NewTicker(logsKept / 2)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
			if err := l.drop(time.Now().Add(-logsKept)); err != nil {
				return err
			}
		}
	}
}

// drop removes the copies that were not read since a time.
func (l *logs) drop(since time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, all := range l.networks {
		all.mu.Lock()
		old := all.read.Before(since)
		all.mu.Unlock()
		if !old {
			continue
		}
		delete(l.networks, key)
		if err := os.RemoveAll(filepath.Join(l.dir, filepath.FromSlash(key))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Package apiserver gives tests a Kubernetes API server with Synod's resources. It has no machines
// and no controllers. For these, see package cluster.
//
// It needs the built Kubernetes that package cluster uses: run make kube once, or name it in
// SYNOD_KUBE.
package apiserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

var shared struct {
	sync.Mutex
	env    *envtest.Environment // nil until the first test needs it
	config *rest.Config
}

// Main runs the tests of a package, and stops the API server that they have shared. A package that
// calls Start calls it from TestMain.
func Main(m *testing.M) {
	code := m.Run()
	if shared.env != nil {
		if err := shared.env.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, "stop the API server:", err)
			code = max(code, 1)
		}
	}
	os.Exit(code)
}

// Start returns the configuration of a client with all rights. All tests of a package get the same
// server, so each should use a namespace of its own: see Namespace. Start skips the test where no
// built Kubernetes is at hand. The first call may give the server flags, as "name=value".
func Start(t testing.TB, flags ...string) *rest.Config {
	t.Helper()
	shared.Lock()
	defer shared.Unlock()
	if shared.config != nil {
		return rest.CopyConfig(shared.config)
	}
	operator := Module(t)
	bin, err := binaries(t.Context(), operator)
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("no Kubernetes for tests: run make kube once, or name a built one in SYNOD_KUBE")
	}
	if err != nil {
		t.Fatal(err)
	}
	env := &envtest.Environment{
		BinaryAssetsDirectory: bin,
		CRDDirectoryPaths:     []string{filepath.Join(operator, "chart", "crds")}, ErrorIfCRDPathMissing: true,
		ControlPlaneStartTimeout: 2 * time.Minute, ControlPlaneStopTimeout: time.Minute,
	}
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		env.ControlPlane.GetAPIServer().Configure().Set(name, value)
	}
	config, err := env.Start()
	if err != nil {
		t.Fatal(errors.Join(err, env.Stop()))
	}
	config.QPS, config.Burst = -1, 0 // a test measures our code, and not this limit
	shared.env, shared.config = env, config
	return rest.CopyConfig(config)
}

// Module returns the directory of this module. Tests run in the directory of their package.
func Module(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	for err == nil && dir != filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		dir = filepath.Dir(dir)
	}
	t.Fatal("the test does not run in this module: ", err)
	return ""
}

// binaries returns the directory with etcd and kube-apiserver. It unpacks the binary in SYNOD_KUBE if
// the directory has none.
func binaries(ctx context.Context, operator string) (string, error) {
	bin := filepath.Join(operator, "..", ".cache", "kubernetes", "bin")
	if _, err := os.Stat(filepath.Join(bin, "kube")); err != nil && os.Getenv("SYNOD_KUBE") == "" {
		return "", err
	}
	out, err := exec.CommandContext(ctx, filepath.Join(operator, "cluster", "binaries"), "api").CombinedOutput() //nolint:gosec // a script of this repository
	if err != nil {
		return "", fmt.Errorf("unpack Kubernetes: %w: %s", err, out)
	}
	return bin, nil
}

// Namespace makes a namespace for a test and returns its name.
func Namespace(t testing.TB, c client.Client) string {
	t.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "test-"}}
	if err := c.Create(t.Context(), ns); err != nil {
		t.Fatal(err)
	}
	return ns.Name
}

// MakeNamespace makes a namespace with a name, unless it exists.
func MakeNamespace(t testing.TB, c client.Client, name string) {
	t.Helper()
	err := c.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		t.Fatal(err)
	}
}

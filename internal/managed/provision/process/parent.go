package process

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"synod/internal/store/wholefile"
)

// ParentCommand is the first argument of a binary that must call RunParent. The second argument is home.
// The value must not change: by it, a server recognises the parents that earlier releases have started.
const ParentCommand = "keep-node"

// RunParent starts the node in the directory home, records its process, waits for its end, and writes
// its exit code. File descriptor 3 must be a pipe to the server. RunParent writes the error to it if the
// node cannot start, and closes it in any case. RunParent returns the exit code for this process.
func RunParent(home string) int {
	// The parent must outlive the node and the server. It catches these signals instead of ignoring
	// them, because the node would inherit ignored signals.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM)
	syscall.CloseOnExec(3)
	server := os.NewFile(3, "server")
	cmd, err := startNode(home)
	if err != nil {
		fmt.Fprint(server, err)
		return 1
	}
	_ = server.Close()
	_ = cmd.Wait() // only the state matters
	if err := writeFile(filepath.Join(home, endFile), fmt.Appendln(nil, codeOf(cmd.ProcessState))); err != nil {
		return 1 // the directory may have been removed
	}
	return 0
}

func startNode(home string) (*exec.Cmd, error) {
	l := &look{}
	var spec specFile
	if !l.json(filepath.Join(home, "spec.json"), &spec) || len(spec.Command) == 0 {
		return nil, fmt.Errorf("%s is damaged, or names no command", filepath.Join(home, "spec.json"))
	}
	cmd := &exec.Cmd{
		Path: spec.Command[0], Args: spec.Command, Dir: home, Stdout: os.Stdout, Stderr: os.Stderr,
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p, parent := found{PID: cmd.Process.Pid, Boot: l.boot()}, found{PID: os.Getpid()}
	p.Began, _ = l.beginOf(p.PID)
	parent.Began, _ = l.beginOf(parent.PID)
	p.Parent = &parent
	if err := wholefile.WriteJSON(filepath.Join(home, ProcessFile), p); err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return nil, err
	}
	return cmd, nil
}

package driver

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"synod/internal/base/printable"
)

// LogTailMax is the size of the part at the end of a log that ParseLogTail needs, in bytes.
const LogTailMax = 16 << 10

// refusedRequest matches the line about a client's mistake. Quoted beside the end of a node, it would look like the cause.
var refusedRequest = regexp.MustCompile(`\| [A-Z]+ /\S* returning error 4\d\d: `)

// ParseLogTail returns two lines of the end of a node's log: the last one with a fatal error or a
// panic, if there is one, and the last one that is not about a refused request.
func ParseLogTail(tail []byte) (fatal, last string) {
	lines := strings.Split(string(bytes.ToValidUTF8(bytes.TrimSpace(tail), nil)), "\n")
	lines = slices.DeleteFunc(lines, refusedRequest.MatchString)
	if len(lines) > 0 {
		last = ShortLine(lines[len(lines)-1])
	}
	for _, line := range slices.Backward(lines) {
		if _, after, ok := strings.Cut(line, "[fatal]"); ok {
			return ShortLine(after), last
		}
		// Lines of Go's runtime.
		if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			return ShortLine(line), last
		}
	}
	return "", last
}

// DescribeLogTail describes the end of the log of a running node, for users.
func DescribeLogTail(tail []byte) string {
	const count = 3
	if tail = bytes.TrimSpace(tail); len(tail) == 0 {
		return "its log is empty"
	}
	lines := strings.Split(string(tail), "\n")
	lines = lines[max(len(lines)-count, 0):]
	for i, line := range lines {
		lines[i] = ShortLine(line)
	}
	return "its log ends with: " + strings.Join(lines, " / ")
}

// ShortLine makes a line of a log, or an error, short and safe to show in a terminal.
func ShortLine(line string) string {
	const most = 300 // bytes
	if _, after, ok := strings.Cut(line, " | "); ok {
		line = after
	}
	return strings.TrimSpace(printable.OneLine(strings.ToValidUTF8(line[:min(len(line), most)], "")))
}

// SignalBase is added to the number of a signal that ended a process, as shells do.
const SignalBase = 128

// DescribeExit returns why a process ended, for Node.Why and Node.Said. code is its exit code in the
// form of a shell's $?, fatal and last are the results of ParseLogTail.
func DescribeExit(code int, fatal, last string) (why, said string) {
	switch {
	case code > SignalBase:
		return "killed by " + signalName(syscall.Signal(code-SignalBase)), last
	case fatal != "":
		return fmt.Sprintf("exit code %d: %s", code, fatal), ""
	}
	return fmt.Sprintf("exit code %d", code), last
}

// signalName returns the name of a signal that can end a process.
func signalName(s syscall.Signal) string {
	name, ok := map[syscall.Signal]string{
		syscall.SIGHUP: "SIGHUP", syscall.SIGINT: "SIGINT", syscall.SIGQUIT: "SIGQUIT", syscall.SIGILL: "SIGILL", syscall.SIGTRAP: "SIGTRAP",
		syscall.SIGABRT: "SIGABRT", syscall.SIGBUS: "SIGBUS", syscall.SIGFPE: "SIGFPE", syscall.SIGKILL: "SIGKILL", syscall.SIGSEGV: "SIGSEGV",
		syscall.SIGPIPE: "SIGPIPE", syscall.SIGTERM: "SIGTERM", syscall.SIGXCPU: "SIGXCPU", syscall.SIGXFSZ: "SIGXFSZ", syscall.SIGSYS: "SIGSYS",
	}[s]
	if !ok {
		return fmt.Sprintf("signal %d", int(s))
	}
	return name
}

package serve

import (
	"context"
	"crypto/fips140"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"time"

	"synod/app"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/frontend"
	"synod/internal/node/logfmt"
	"synod/internal/node/systemd"
	"synod/internal/node/tee"
)

// Exit codes in addition to those of package node (CCF: src/host/run.cpp and its command
// line parser).
const (
	exitOK         = 0
	exitFailed     = 1
	exitFile       = 103
	exitValidation = 105
	exitRequired   = 106
	exitExtras     = 109
)

// Main runs a node around a native application with the process's arguments
// and exits with its code. A nil application means the JavaScript application
// that members deploy.
func Main(a *app.App) { os.Exit(Run(a, os.Args[1:], os.Stdout)) }

// Run is Main with explicit arguments and a destination for the log. It returns the exit
// code.
func Run(a *app.App, args []string, stdout io.Writer) int { return run(a, args, stdout, tee.Machine{}) }

func run(a *app.App, args []string, stdout io.Writer, machine tee.Machine) int {
	opts, code, done := parseArgs(args, stdout)
	if done {
		return code
	}
	err := frontend.CheckPolicies(a)
	if err != nil {
		_, _ = fmt.Fprintln(stdout, err)
		return exitValidation
	}
	var defaults []config.Defaults
	if opts.largeFiles {
		defaults = append(defaults, config.LargeFiles)
	}
	cfg, err := config.Load(opts.config, opts.timeout, defaults...)
	if err != nil {
		return configFailed(stdout, err)
	}
	if opts.host != "" {
		cfg.Publish(opts.host)
	}
	if opts.fetch != "" {
		cfg.Ledger.SetFetching(opts.fetch == "true")
	}
	if opts.contextVariable != "" {
		cfg.Attestation.UseContextDirectory(opts.contextVariable)
	}
	log := slog.New(logfmt.New(stdout, logfmt.Options{Format: logfmt.Format(cfg.Logging.Format), Level: opts.level}))
	if a != nil {
		a.Started(log)
	}
	ctx := context.Background()
	warn(log, cfg, opts)
	if opts.check {
		log.LogAttrs(ctx, slog.LevelInfo, "Configuration file successfully verified")
		return exitOK
	}
	log.LogAttrs(ctx, slog.LevelInfo, "CCF version: "+Version)
	log.LogAttrs(ctx, slog.LevelInfo, "Command line: "+strings.Join(os.Args, " ")) //nolint:gosec // the host's own words, in the host's log
	log.LogAttrs(ctx, slog.LevelInfo, "Configuration "+opts.config+":\n"+string(cfg.Text))
	if err := checkFIPS(log); err != nil {
		log.LogAttrs(ctx, logfmt.LevelFatal, err.Error())
		return exitValidation
	}
	if opts.host != "" {
		log.LogAttrs(ctx, slog.LevelInfo, "Published host: "+opts.host)
	}
	tuneMemory()
	stopCoreDumps(log)
	machine.Protect = func() error { return protect(log) }
	n, err := node.Start(node.Options{Config: cfg, App: a, Logger: log, Version: Version, Machine: machine})
	if err != nil {
		log.LogAttrs(ctx, logfmt.LevelFatal, err.Error())
		return exitCode(err)
	}
	ctx, stop := watchSignals(ctx, cfg.IgnoreFirstSIGTERM, n, log)
	defer stop()
	if err := systemd.Ready(ctx); err != nil {
		log.LogAttrs(ctx, slog.LevelError, err.Error())
	}
	if err := n.Run(ctx); err != nil {
		log.LogAttrs(ctx, logfmt.LevelFatal, "node ended: "+err.Error())
		return exitFailed
	}
	log.LogAttrs(ctx, slog.LevelInfo, "node stopped")
	return exitOK
}

// warn logs the keys and options that do not work as in CCF. CCF's logs have no level for
// warnings, and alerts watch the level "fail". So only a lost feature gets that level.
func warn(log *slog.Logger, cfg *config.Config, opts options) {
	const prefix = "Configuration warning: "
	if opts.enclaveFile != "" {
		log.LogAttrs(context.Background(), slog.LevelInfo, prefix+"--enclave-file has no effect: "+config.NoLibrary)
	}
	for _, f := range cfg.Findings {
		level := slog.LevelInfo
		if f.Kind == config.Lost {
			level = slog.LevelWarn
		}
		log.LogAttrs(context.Background(), level, prefix+f.String())
	}
}

// checkFIPS logs that the process runs in FIPS 140-3 mode. It returns an error if cryptography
// outside the approved services is forbidden: CCF's formats need some of it.
func checkFIPS(log *slog.Logger) error {
	if !fips140.Enabled() {
		return nil
	}
	if fips140.Enforced() {
		return errors.New("GODEBUG=fips140=only forbids the encryption of the ledger: use GODEBUG=fips140=on (docs/security/fips.md)")
	}
	log.LogAttrs(context.Background(), slog.LevelInfo, "FIPS 140-3 mode is on", slog.String("module", fips140.Version()))
	return nil
}

func exitCode(err error) int {
	if e, ok := errors.AsType[*node.Error](err); ok {
		return e.Exit
	}
	return exitFailed
}

func configFailed(stdout io.Writer, err error) int {
	log := slog.New(logfmt.New(stdout, logfmt.Options{}))
	log.LogAttrs(context.Background(), logfmt.LevelFatal, err.Error())
	if errors.As(err, new(*config.Error)) {
		return exitValidation
	}
	return exitFile
}

type options struct {
	config  string
	timeout time.Duration
	level   slog.Level
	check   bool
	host    string // of published addresses; "" leaves them as configured
	fetch   string // value of config.FetchVariable: "true", "false" or ""

	largeFiles bool // config.LargeFilesVariable is true

	enclaveFile, contextVariable string // options of CCF 4 to 6
}

// hostVariable is the environment variable for --published-host. In a container, the address is
// often known only there.
const hostVariable = "SYNOD_PUBLISHED_HOST"

const usage = `Usage: %s --config FILE [options]

Runs one node of a service.

  -c, --config FILE          configuration (JSON); required
      --config-timeout TIME  if it cannot be read, retry for up to TIME, e.g. 5s
      --check                validate the configuration and exit
      --log-level LEVEL      trace, debug, info, fail or fatal
      --published-host HOST  name or IP address that clients and other nodes connect to, for
                             addresses without published_address; default: $SYNOD_PUBLISHED_HOST
  -v, --version              print version and platform, and exit
  -h, --help                 print this help and exit

Options of cchost in CCF 4 to 6:
      --enclave-log-level LEVEL            the same as --log-level
      --enclave-file FILE                  no effect
      --snp-security-context-dir-var NAME  variable with the directory of attestation.snp_*_file
`

// parseArgs parses the command line, which is CCF's (CCF: src/host/run.cpp). If done is
// true, the process must exit with code.
func parseArgs(args []string, stdout io.Writer) (o options, code int, done bool) {
	fs := flag.NewFlagSet("node", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	var level, timeout string
	var version bool
	for _, name := range []string{"c", "config"} {
		fs.StringVar(&o.config, name, "", "")
	}
	for _, name := range []string{"v", "version"} {
		fs.BoolVar(&version, name, false, "")
	}
	for _, name := range []string{"log-level", "enclave-log-level"} {
		fs.StringVar(&level, name, "info", "")
	}
	fs.StringVar(&o.enclaveFile, "enclave-file", "", "")
	fs.StringVar(&o.contextVariable, "snp-security-context-dir-var", "", "")
	fs.StringVar(&timeout, "config-timeout", "0s", "")
	fs.BoolVar(&o.check, "check", false, "")
	host, from := os.Getenv(hostVariable), hostVariable
	fs.Func("published-host", "", func(text string) error {
		host, from = text, "--published-host"
		return nil
	})
	err := fs.Parse(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprintf(stdout, usage, os.Args[0])
		return o, exitOK, true
	case err != nil:
		fmt.Fprintf(stdout, "%s\n"+usage, err, os.Args[0])
		return o, exitExtras, true
	case version:
		fmt.Fprintf(stdout, "CCF host: %s\nPlatform: %s\nGo: %s\n", Version, tee.Machine{}.Platform(), runtime.Version())
		if commit := Commit(); commit != "" {
			fmt.Fprintf(stdout, "Commit: %s\n", commit)
		}
		return o, exitOK, true
	case fs.NArg() > 0:
		fmt.Fprintf(stdout, "unexpected argument %q\n"+usage, fs.Arg(0), os.Args[0])
		return o, exitExtras, true
	case o.config == "":
		fmt.Fprintf(stdout, "--config is required\n"+usage, os.Args[0])
		return o, exitRequired, true
	}
	if o.level, err = logfmt.ParseLevel(level); err == nil {
		o.timeout, err = config.ParseTime(timeout)
	}
	if err == nil && (host != "" || from != hostVariable) {
		if o.host, err = config.ParseHost(host); err != nil {
			err = fmt.Errorf("%s: %w", from, err)
		}
	}
	if o.fetch = os.Getenv(config.FetchVariable); o.fetch != "" && o.fetch != "true" && o.fetch != "false" {
		err = fmt.Errorf("%s is %q, want true or false", config.FetchVariable, o.fetch)
	}
	large := os.Getenv(config.LargeFilesVariable)
	o.largeFiles = large == "true"
	if large != "" && large != "true" && large != "false" {
		err = fmt.Errorf("%s is %q, want true or false", config.LargeFilesVariable, large)
	}
	if err != nil {
		fmt.Fprintf(stdout, "%s\n"+usage, err, os.Args[0])
		return o, exitValidation, true
	}
	return o, 0, false
}

// Command four-eyes-verify says whether an approval allows a change. Exit codes: 0 allowed,
// 1 failed, 2 wrong usage, 3 refused.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"synod/examples/four-eyes/verifiers/go/approval"
)

func main() {
	cert := flag.String("service-cert", "", "`file` with the service's certificate, or with several")
	system := flag.String("system", "", "`name` of this system")
	change := flag.String("change", "", "the change that you are about to make, as one `line`")
	used := flag.String("used", "", "`directory` that records used approvals, so that each works once")
	flag.Parse()
	// An empty variable in a script must not switch --used off.
	empty := false
	flag.Visit(func(f *flag.Flag) { empty = empty || f.Value.String() == "" })
	if empty || *cert == "" || *system == "" || *change == "" || flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: four-eyes-verify --service-cert FILE --system NAME --change LINE [--used DIR] APPROVAL")
		os.Exit(2)
	}
	statement, err := verify(flag.Arg(0), *cert, *system, *change)
	if err == nil && *used != "" {
		err = statement.Use(*used)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		if _, refused := errors.AsType[*approval.Refusal](err); refused {
			os.Exit(3)
		}
		os.Exit(1)
	}
	fmt.Printf("approved by %s until %s\n", strings.Join(statement.Organisations, ", "), statement.NotAfter.Format(time.RFC3339))
}

func verify(name, certName, system, change string) (*approval.Statement, error) {
	cert, err := os.ReadFile(certName)
	if err != nil {
		return nil, err
	}
	service, err := approval.Trust(cert)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	file, err := io.ReadAll(io.LimitReader(f, approval.SizeMax+1))
	if err != nil {
		return nil, err
	}
	return service.Verify(file, system, change, time.Now())
}

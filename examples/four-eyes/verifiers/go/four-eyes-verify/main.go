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
	cert := option("service-cert", "`file` with the service's certificate, or with several")
	system := option("system", "`name` of this system")
	change := option("change", "the change that you are about to make, as one `line`")
	used := option("used", "`directory` that records used approvals, so that each works once")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: four-eyes-verify --service-cert FILE --system NAME --change LINE [--used DIR] APPROVAL")
		flag.PrintDefaults()
	}
	flag.Parse()
	if *cert == "" || *system == "" || *change == "" || flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(flag.Arg(0), *cert, *system, *change, *used); err != nil {
		fmt.Fprintln(os.Stderr, err)
		if _, refused := errors.AsType[*approval.Refusal](err); refused {
			os.Exit(3)
		}
		os.Exit(1)
	}
}

// option defines a flag. An empty variable in a script, or a second value, must not switch a check off.
func option(name, usage string) *string {
	value := new(string)
	flag.Func(name, usage, func(text string) error {
		if text == "" || (*value != "" && *value != text) {
			return errors.New("want one value that is not empty")
		}
		*value = text
		return nil
	})
	return value
}

func run(name, certName, system, change, used string) error {
	cert, err := os.ReadFile(certName) //nolint:gosec // a file that the user has named
	if err != nil {
		return err
	}
	service, err := approval.Trust(cert)
	if err != nil {
		return err
	}
	f, err := os.Open(name) //nolint:gosec // a file that the user has named
	if err != nil {
		return err
	}
	defer f.Close()
	file, err := io.ReadAll(io.LimitReader(f, approval.SizeMax+1))
	if err != nil {
		return err
	}
	statement, err := service.Verify(file, system, change, time.Now())
	if err == nil && used != "" {
		err = statement.Use(used)
	}
	if err != nil {
		return err
	}
	fmt.Printf("approved by %s until %s\n", strings.Join(statement.Organisations, ", "), statement.NotAfter.Format(time.RFC3339))
	if service.Len() > 1 {
		fmt.Println("trusted key", statement.Trusted)
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/managed/portal/dist"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/server"
	"synod/operator/internal/management"
	"synod/serve"
)

// apiFlags are the flags of the command api.
type apiFlags struct {
	data, config, logLevel, listen, metrics string
	service, namespace, clusterDomain       string
	port                                    int
	namespaces                              []string
}

func newAPI() *cobra.Command {
	var f apiFlags
	c := &cobra.Command{
		Use:   "api",
		Short: "Serve the management API and the portal",
		Long: `Serves the API of Azure Managed CCF (which Azure's own SDKs speak), the identity
service and the portal, for the networks of this cluster. Networks that were made
with kubectl are among them, and the other way round.

The first start creates a certificate authority (ca.pem) and an administrator
token (token) in the data directory. To read them: synod-operator api access`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			level := slog.LevelInfo
			if err := level.UnmarshalText([]byte(f.logLevel)); err != nil {
				return fmt.Errorf("--log-level: %w", err)
			}
			signal.Ignore(syscall.SIGPIPE)
			return runAPI(cmd.Context(), f, cmd.ErrOrStderr(), newLog(cmd.ErrOrStderr(), level))
		},
	}
	c.PersistentFlags().StringVar(&f.data, "data", "/var/lib/synod", "`directory` for the certificate authority, the roles and the audit log")
	c.Flags().StringVar(&f.config, "config", "", "configuration `file`, JSON")
	c.Flags().StringVar(&f.logLevel, "log-level", "info", "debug, info, warn or error")
	c.Flags().StringVar(&f.listen, "listen", ":8400", "`address` for clients")
	c.Flags().StringVar(&f.metrics, "metrics", ":8080", "`address` for GET /metrics; 0 for none")
	c.Flags().StringVar(&f.service, "service", "", "`NAME.NAMESPACE` of the Service that leads here")
	c.Flags().StringVar(&f.clusterDomain, "cluster-domain", "cluster.local", "`domain` of the cluster's Services, for the certificate")
	c.Flags().IntVar(&f.port, "port", 443, "port of this Service")
	c.Flags().StringVar(&f.namespace, "namespace", "", "`namespace` of the operator; default: that of this pod")
	c.Flags().StringSliceVar(&f.namespaces, "namespaces", nil, "`namespaces` with networks, separated by commas; default: all")
	c.AddCommand(newAccess(&f), newRoles(&f))
	return c
}

func runAPI(ctx context.Context, f apiFlags, out io.Writer, log *slog.Logger) error {
	kube, err := config.GetConfig()
	if err != nil {
		return err
	}
	kube.QPS, kube.Burst = 50, 100 // for all users together
	pods, err := kubernetes.NewForConfig(kube)
	if err != nil {
		return err
	}
	m, err := newControllerManager(kube, f.namespaces, manager.Options{Metrics: metrics.Options{BindAddress: f.metrics}})
	if err != nil {
		return err
	}
	return management.Run(ctx, management.Options{
		Cluster: m, Pods: pods, Data: f.data, Config: f.config, Listen: f.listen, Service: f.service, Port: f.port, Version: serve.Version, Log: out, Logger: log,
		PortalFiles: dist.Files(), ClusterDomain: f.clusterDomain, Namespace: func() (string, error) { return ownNamespace(f.namespace) },
		Operator: func(ctx context.Context) (*member.Operator, error) {
			namespace, err := ownNamespace(f.namespace)
			if err != nil {
				return nil, err
			}
			return loadOperator(ctx, pods, namespace, f.data)
		},
	}, func(info *armclient.Info) error {
		log.InfoContext(ctx, "the management API accepts requests", "url", info.URL, "portal", strings.SplitN(info.Portal, "#", 2)[0])
		return nil
	})
}

func ownNamespace(given string) (string, error) {
	if given != "" {
		return given, nil
	}
	text, err := os.ReadFile(namespaceFile)
	if err != nil {
		return "", fmt.Errorf("this process runs in no pod: set --namespace: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// newAccess returns the command that prints what an administrator needs to use the API.
func newAccess(f *apiFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "access ca|browser-ca|token",
		Short: "Print the CA certificate, the root to install in browsers, or the administrator's token of the management API",
		Example: `  kubectl -n synod exec deploy/synod-api -- synod-operator api access ca >ca.pem
  kubectl -n synod exec deploy/synod-api -- synod-operator api access token`,
		Args: cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs), ValidArgs: []string{"ca", "browser-ca", "token"},
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := os.ReadFile(filepath.Join(f.data, map[string]string{"ca": "ca.pem", "browser-ca": "browser-ca.pem", "token": "token"}[args[0]]))
			if err != nil {
				return fmt.Errorf("the API has not started yet, or its configuration replaces this file: %w", err)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.TrimSpace(string(text)))
			return err
		},
	}
}

func newRoles(f *apiFlags) *cobra.Command {
	roles := &cobra.Command{Use: "roles", Short: "Roles: the rights of users of the management API"}
	scope := ""
	open := func(cmd *cobra.Command, do func(*model.Store) error) error {
		store, err := server.OpenStore(cmd.Context(), f.data)
		if err != nil {
			return err
		}
		return errors.Join(do(store), store.Close())
	}
	change := func(use, short string, do func(*model.Store, context.Context, model.RoleAssignment) error) *cobra.Command {
		c := &cobra.Command{
			Use: use + " PRINCIPAL ROLE", Short: short, Args: cobra.ExactArgs(2),
			Long: `ROLE is owner, operator, member or reader. PRINCIPAL is a name as a refusal shows
it: oidc:ISSUER#SUBJECT, email:ADDRESS, group:NAME or cert:NAME.`,
			Example: "  kubectl -n synod exec deploy/synod-api -- synod-operator api roles " + use + " group:ops operator",
			RunE: func(cmd *cobra.Command, args []string) error {
				given := model.RoleAssignment{Principal: args[0], Role: args[1], Scope: scope, AddedBy: "local:kubectl"}
				if err := given.Check(); err != nil {
					return err
				}
				return open(cmd, func(s *model.Store) error { return do(s, cmd.Context(), given) })
			},
		}
		c.Flags().StringVar(&scope, "scope", "/", "`scope` of the role: /, or the resource ID of a subscription, group or network")
		return c
	}
	roles.AddCommand(
		change("add", "Assign a role", (*model.Store).AddRole),
		change("remove", "Remove a role", func(s *model.Store, ctx context.Context, a model.RoleAssignment) error {
			err := s.RemoveRole(ctx, a)
			if errors.Is(err, model.ErrNotFound) {
				return fmt.Errorf("%s does not have the role %s on %s", a.Principal, a.Role, a.Scope)
			}
			return err
		}),
		&cobra.Command{Use: "list", Short: "List the assigned roles", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
			return open(cmd, func(s *model.Store) error {
				all, err := s.RoleAssignments(cmd.Context())
				table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
				fmt.Fprintln(table, "ROLE\tPRINCIPAL\tSCOPE")
				for _, a := range all {
					fmt.Fprintf(table, "%s\t%s\t%s\n", a.Role, a.Principal, a.Scope)
				}
				return errors.Join(err, table.Flush())
			})
		}},
	)
	return roles
}

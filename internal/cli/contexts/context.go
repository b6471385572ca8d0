package contexts

import (
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// None stands for no context, wherever a name is expected.
const None = "none"

// Context is what commands need to know about one service.
type Context struct {
	Name        string `json:"name"`
	URL         string `json:"url"`
	ServiceCert string `json:"service_cert,omitempty"`
	Policy      string `json:"policy,omitempty"`
	// Members and User are values of --as.
	Members []string `json:"members,omitempty"`
	User    string   `json:"user,omitempty"`
	Managed *Managed `json:"managed,omitempty"`
	// SavedBy names the command whose --save-context has made the context, and which may replace it.
	SavedBy string `json:"saved_by,omitempty"`
}

// Managed names a network of a managed service. Its fields are the values of flags.
type Managed struct {
	Network      string `json:"network"`
	Group        string `json:"resource_group"`
	Subscription string `json:"subscription"`
	Data         string `json:"data,omitempty"`
	Server       string `json:"server,omitempty"`
	ServerCA     string `json:"server_ca,omitempty"`
	TokenFile    string `json:"token_file,omitempty"`
}

// HasToken reports whether the context says where the server's token is.
func (m *Managed) HasToken() bool { return m.TokenFile != "" || m.Data != "" }

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// CheckName refuses a name that could not be that of a directory.
func CheckName(name string) error {
	if !validName.MatchString(name) || name == None {
		return fmt.Errorf("invalid context name %q: want a letter or digit, then up to 63 letters, digits, '.', '_' or '-', and not %q", name, None)
	}
	return nil
}

// CheckAddress refuses what is no address of a node or a server. The error leaves out the value, which may have a password.
func CheckAddress(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return errors.New("invalid address: want https://HOST:PORT, without a password or a query")
	}
	return nil
}

// KeyName returns the name by which --as finds a key of a context.
func KeyName(path string) string { return strings.TrimSuffix(filepath.Base(path), ".pem") }

// Keys returns the members' keys and the user's.
func (c *Context) Keys() []string {
	if c.User == "" || slices.Contains(c.Members, c.User) {
		return c.Members
	}
	return append(slices.Clone(c.Members), c.User)
}

// Key returns the path of the key with a name, or "".
func (c *Context) Key(name string) string {
	for _, path := range c.Keys() {
		if KeyName(path) == name {
			return path
		}
	}
	return ""
}

// MemberNames lists the names of the members' keys on one line.
func (c *Context) MemberNames() string {
	names := make([]string, len(c.Members))
	for i, path := range c.Members {
		names[i] = KeyName(path)
	}
	return strings.Join(names, ", ")
}

// paths returns the fields that name a file.
func (c *Context) paths() []*string {
	all := []*string{&c.ServiceCert, &c.Policy, &c.User}
	for i := range c.Members {
		all = append(all, &c.Members[i])
	}
	if c.Managed != nil {
		all = append(all, &c.Managed.Data, &c.Managed.ServerCA, &c.Managed.TokenFile)
	}
	return slices.DeleteFunc(all, func(path *string) bool { return *path == "" })
}

func (c *Context) makeAbsolute() (err error) {
	for _, path := range c.paths() {
		*path, err = filepath.Abs(*path)
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *Context) check() error {
	err := errors.Join(CheckName(c.Name), CheckAddress(c.URL))
	if err != nil {
		return err
	}
	if c.ServiceCert == "" && c.Policy == "" {
		return errors.New("it has neither a trust file nor a certificate")
	}
	for _, path := range c.paths() {
		if !filepath.IsAbs(*path) {
			return fmt.Errorf("the path %q is not absolute", *path)
		}
	}
	for _, path := range c.Keys() {
		first := c.Key(KeyName(path))
		if first != path {
			return fmt.Errorf("the keys %s and %s have the same name: rename the files of one, or give it a context of its own", first, path)
		}
	}
	if c.Managed != nil && c.Managed.Server != "" {
		return CheckAddress(c.Managed.Server)
	}
	return nil
}

package azure

import (
	"cmp"
	"net/http"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// namespaces are the names of the supported providers.
var namespaces = []string{model.ProviderName, "Microsoft.Features", "Microsoft.Resources"}

func (s *Server) namespace(c *call) (string, error) {
	for _, n := range namespaces {
		if strings.EqualFold(n, c.params["namespace"]) {
			return n, nil
		}
	}
	return "", errorf(http.StatusNotFound, CodeInvalidNamespace, "", "The resource namespace '%.60s' is invalid.", c.params["namespace"])
}

// checkRegistered returns an error if the subscription has unregistered the provider. Azure's
// clients react to its code: they register the provider and repeat the request.
func (s *Server) checkRegistered(c *call) error {
	state, err := s.Store.Registration(c.r.Context(), c.params["subscription"], model.ProviderName)
	if err == nil && state != model.Registered {
		err = errorf(http.StatusConflict, CodeMissingRegistration, "", "The subscription is not registered to use namespace '%s'.", model.ProviderName)
		err.(*Error).Details = []Error{{Code: CodeMissingRegistration, Target: model.ProviderName, Message: "Register the provider."}} //nolint:errorlint // made above
	}
	return err
}

type providerOutput struct {
	ID        string         `json:"id,omitempty"`
	Namespace string         `json:"namespace"`
	Policy    string         `json:"registrationPolicy,omitempty"`
	State     string         `json:"registrationState,omitempty"`
	Types     []resourceType `json:"resourceTypes"`
}

type resourceType struct {
	Name         string   `json:"resourceType"`
	Locations    []string `json:"locations"`
	Versions     []string `json:"apiVersions"`
	Default      string   `json:"defaultApiVersion,omitempty"`
	Capabilities string   `json:"capabilities,omitempty"`
}

func (s *Server) provider(c *call, namespace string) (*providerOutput, error) {
	out := &providerOutput{Namespace: namespace, Types: []resourceType{}}
	if namespace == model.ProviderName {
		out.Types = []resourceType{
			{"managedCCFs", s.locationList(), versions, versions[len(versions)-2], "SupportsTags, SupportsLocation"},
			{"ledgers", s.locationList(), ledgerVersions, ledgerDefaultVersion, "SupportsTags, SupportsLocation"},
			{"checkNameAvailability", []string{}, ledgerVersions, "", ""},
			{"operations", []string{}, ledgerVersions, "", ""},
			{"locations/operationStatuses", s.locationList(), []string{statusVersion, OwnVersion}, "", ""},
			{"locations/operationResults", s.locationList(), []string{statusVersion, OwnVersion}, "", ""},
		}
	}
	sub, ok := c.params["subscription"]
	if !ok {
		return out, nil
	}
	if _, err := s.findSubscription(c); err != nil {
		return out, err
	}
	state, err := s.Store.Registration(c.r.Context(), sub, namespace)
	out.ID, out.Policy, out.State = "/subscriptions/"+sub+"/providers/"+namespace, "RegistrationRequired", state
	return out, err
}

func (s *Server) getProvider(c *call) (*providerOutput, error) {
	namespace, err := s.namespace(c)
	if err != nil {
		return nil, err
	}
	return s.provider(c, namespace)
}

func (s *Server) listProviders(c *call) (*api.List[providerOutput], error) {
	list := api.ListOf[providerOutput]()
	for _, n := range namespaces {
		out, err := s.provider(c, n)
		if err != nil {
			return nil, err
		}
		list.Value = append(list.Value, *out)
	}
	return list, nil
}

// newState returns the state that the last segment of the path requests.
func newState(c *call) string {
	if strings.HasSuffix(c.route.path, "/unregister") {
		return model.Unregistered
	}
	return model.Registered
}

func (s *Server) registerProvider(c *call) (*providerOutput, error) {
	namespace, err := s.namespace(c)
	if err != nil {
		return nil, err
	}
	if _, err := s.findSubscription(c); err != nil {
		return nil, err
	}
	if err := s.Store.Register(c.r.Context(), c.params["subscription"], namespace, newState(c)); err != nil {
		return nil, err
	}
	return s.getProvider(c)
}

// features are the features that Azure's documentation tells users to register.
var features = []string{"ManagedCCF"}

type featureOutput struct {
	ID         string `json:"id"`
	Name       string `json:"name"`
	Type       string `json:"type"`
	Properties struct {
		State string `json:"state"`
	} `json:"properties"`
}

func (s *Server) feature(c *call, name string) (*featureOutput, error) {
	sub := c.params["subscription"]
	out := &featureOutput{
		ID:   "/subscriptions/" + sub + "/providers/Microsoft.Features/providers/" + model.ProviderName + "/features/" + name,
		Name: model.ProviderName + "/" + name, Type: "Microsoft.Features/providers/features",
	}
	if strings.Contains(c.route.path, "/featureproviders/") { // the form of "az feature registration"
		out.ID = "/subscriptions/" + sub + "/providers/Microsoft.Features/featureProviders/" + model.ProviderName + "/subscriptionFeatureRegistrations/" + name
		out.Type = "Microsoft.Features/featureProviders/subscriptionFeatureRegistrations"
	}
	state, err := s.Store.Registration(c.r.Context(), sub, model.ProviderName+"/"+name)
	out.Properties.State = state
	return out, err
}

func (s *Server) listFeatures(c *call) (*api.List[featureOutput], error) {
	if _, err := s.findSubscription(c); err != nil {
		return nil, err
	}
	list := api.ListOf[featureOutput]()
	for _, name := range features {
		if n, ok := c.params["namespace"]; ok && !strings.EqualFold(n, model.ProviderName) {
			break
		}
		out, err := s.feature(c, name)
		if err != nil {
			return nil, err
		}
		list.Value = append(list.Value, *out)
	}
	return list, nil
}

// findFeature returns the name of the feature in the path, or an *Error with status 404.
func (s *Server) findFeature(c *call) (string, error) {
	if _, err := s.findSubscription(c); err != nil {
		return "", err
	}
	for _, name := range features {
		if strings.EqualFold(c.params["namespace"], model.ProviderName) && strings.EqualFold(c.params["feature"], name) {
			return name, nil
		}
	}
	return "", errorf(http.StatusNotFound, CodeFeatureNotFound, "", "Feature not found. The only feature is %s/%s.", model.ProviderName, features[0])
}

func (s *Server) getFeature(c *call) (*featureOutput, error) {
	name, err := s.findFeature(c)
	if err != nil {
		return nil, err
	}
	return s.feature(c, name)
}

func (s *Server) registerFeature(c *call) (*featureOutput, error) {
	name, err := s.findFeature(c)
	if err != nil {
		return nil, err
	}
	if err := s.Store.Register(c.r.Context(), c.params["subscription"], model.ProviderName+"/"+name, newState(c)); err != nil {
		return nil, err
	}
	return s.getFeature(c)
}

type display struct {
	Provider    string `json:"provider"`
	Resource    string `json:"resource"`
	Operation   string `json:"operation"`
	Description string `json:"description"`
}

type operationName struct {
	Name         string  `json:"name"`
	IsDataAction bool    `json:"isDataAction"`
	Display      display `json:"display"`
}

// listOperationNames lists the actions of the API. Clients use them in role definitions.
func (s *Server) listOperationNames(c *call) (*api.List[operationName], error) {
	list := api.ListOf[operationName]()
	for _, o := range []struct{ name, verb, what string }{
		{"read", "Read", "Reads a network, or lists them"},
		{"write", "Write", "Creates a network or changes one"},
		{"delete", "Delete", "Deletes a network"},
		{"backup/action", "Back up", "Copies a network's ledger and snapshots to a backup store"},
		{"restore/action", "Restore", "Creates a network from a backup"},
	} {
		list.Value = append(list.Value, operationName{model.NetworkType + "/" + o.name, false, display{"Synod", "Managed CCF", o.verb, o.what}},
			operationName{model.LedgerResourceType + "/" + o.name, false, display{"Synod", "Ledger", o.verb, o.what}})
	}
	list.Value = append(list.Value, operationName{
		model.LedgerResourceType + "/filesExport/action", false, display{"Synod", "Ledger", "Export files", "Makes a backup"},
	}, operationName{
		model.ProviderName + "/checkNameAvailability/action", false,
		display{"Synod", "Managed CCF", "Check name", "Checks whether a name is valid and not in use"},
	})
	return list, nil
}

type authentication struct {
	LoginEndpoint    string   `json:"loginEndpoint"`
	Audiences        []string `json:"audiences"`
	Tenant           string   `json:"tenant"`
	IdentityProvider string   `json:"identityProvider"`
}

type cloud struct {
	Name            string            `json:"name,omitempty"`
	Gallery         string            `json:"galleryEndpoint"`
	Graph           string            `json:"graphEndpoint"`
	Portal          string            `json:"portalEndpoint"`
	Portal2         string            `json:"portal,omitempty"`
	ResourceManager string            `json:"resourceManager,omitempty"`
	Authentication  authentication    `json:"authentication"`
	Suffixes        map[string]string `json:"suffixes,omitempty"`
}

// endpoints responds with the addresses and the audience that a client needs. Clients that know only
// this server's address request them first.
func (s *Server) endpoints(c *call) (*cloud, error) {
	base := c.link("")
	authority, audience := cmp.Or(s.Auth.config.Issuer, base), cmp.Or(s.Auth.config.Audience, base)
	out := cloud{
		Gallery: base, Graph: base, Portal: base,
		Authentication: authentication{authority, []string{audience}, "common", "AAD"},
	}
	// Since 2019 the response has more properties. Since 2022 it is a list of clouds.
	if v := c.query.Get("api-version"); v >= "2019" {
		out.Name, out.Portal2, out.ResourceManager, out.Suffixes = "Synod", base, base, map[string]string{}
		if v >= "2022" {
			return nil, c.respond(http.StatusOK, []cloud{out})
		}
	}
	return &out, nil
}

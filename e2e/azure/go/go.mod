// A module of its own: what users of Azure's SDK link is not what Synod does.
module synodazure

go 1.27.0

require (
	github.com/Azure/azure-sdk-for-go/sdk/azcore v1.25.0
	github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources v1.2.0
)

require github.com/Azure/azure-sdk-for-go/sdk/internal v1.14.0 // indirect

package provision

import (
	"context"

	"synod/client"
	"synod/internal/managed/model"
)

// servesSample returns an error if the nodes cannot serve the sample because they run a native
// application.
func servesSample(ctx context.Context, c *client.Client) error {
	application, err := c.Application(ctx)
	if err == nil && application == client.ApplicationNative {
		err = &model.Error{
			Code: model.CodeNativeApplication, Target: model.TargetApplication,
			Message: "This server's nodes run a native application, which cannot serve JavaScript. Create the network with the application " + model.AppCustom + ".",
		}
	}
	return err
}

using Rum.Mount;

return args is [MountServer.Option, var kind, .. var words]
    ? MountServer.Run(kind, words)
    : await Rum.Cli.RumCommand.RunAsync(args);

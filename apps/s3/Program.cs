using Rum.Cli.Output;
using Rum.S3;
using Rum.S3.Bench;
using Rum.Servers;

var root = new ServerCommand<S3Settings>(
    "An S3-compatible server that stores buckets and objects in RUM's remote memory.",
    S3Setting.Group,
    static values => new S3SettingsReader(values),
    S3Program.RunAsync,
    "rum-s3                                                     # uses the development silo; prints an access key",
    "rum-s3 --machines machines.csv --copies 2 --bind 0.0.0.0",
    "RUM_S3_ACCESS_KEY=me RUM_S3_SECRET_KEY=secret123 rum-s3",
    "rum-s3 user add bob photos=read                            # a user with read access to one bucket",
    "rum-s3 --machines machines.csv --standby                   # takes over when the active server exits"
);
root.Subcommands.Add(new UserCommand());
root.Subcommands.Add(new S3BenchCommand());
return await CommandLineRunner.RunAsync(S3Program.Name, root, args);

using Rum.Cli.Output;
using Rum.S3;
using Rum.S3.Bench;
using Rum.Servers;

var root = new ServerCommand<S3Settings>(
    "An S3 server: buckets and objects live in RUM's silos.",
    S3Setting.Group,
    static values => new S3SettingsReader(values),
    S3Program.RunAsync,
    "rum-s3                                                     # on rum silo run --dev; prints a key for the clients",
    "rum-s3 --machines machines.csv --copies 2 --bind 0.0.0.0",
    "RUM_S3_ACCESS_KEY=me RUM_S3_SECRET_KEY=secret123 rum-s3",
    "rum-s3 user add bob photos=read                            # a key that may only read one bucket",
    "rum-s3 --machines machines.csv --standby                   # takes over when the server of this name ends"
);
root.Subcommands.Add(new UserCommand());
root.Subcommands.Add(new S3BenchCommand());
return await CommandLineRunner.RunAsync(S3Program.Name, root, args);

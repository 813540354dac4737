using Rum.Cli.Output;
using Rum.Kvs;
using Rum.Servers;

var command = new ServerCommand<KvsSettings>(
    "A Redis-compatible key-value server that stores its data in RUM's remote memory.",
    KvsSetting.Group,
    static values => new KvsSettingsReader(values),
    KvsProgram.RunAsync,
    "rum-kvs                                                    # uses the development silo",
    "rum-kvs --machines machines.csv --memory 4G --copies 2",
    "rum-kvs --machines machines.csv --name sessions --port 6380 --memory 4G",
    "rum-kvs --machines machines.csv --standby                  # takes over when the active server exits",
    "RUM_KVS_PASSWORD=secret rum-kvs --machines machines.csv --bind 0.0.0.0"
);
foreach (var transfer in TransferCommands.All())
    command.Subcommands.Add(transfer);
return await CommandLineRunner.RunAsync(KvsProgram.Name, command, args);

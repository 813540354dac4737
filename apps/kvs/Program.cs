using Rum.Cli.Output;
using Rum.Kvs;
using Rum.Servers;

return await CommandLineRunner.RunAsync(
    KvsProgram.Name,
    new ServerCommand<KvsSettings>(
        "A server of keys and values that every Redis client can use; its data lives in RUM's silos.",
        KvsSetting.Group,
        static values => new KvsSettingsReader(values),
        KvsProgram.RunAsync,
        "rum-kvs                                                    # on rum silo run --dev; then: redis-cli set a 1",
        "rum-kvs --machines machines.csv --memory 4G --copies 2",
        "rum-kvs --machines machines.csv --name sessions --port 6380 --commit each",
        "rum-kvs --machines machines.csv --standby                  # takes over when the server of this name ends",
        "RUM_KVS_PASSWORD=secret rum-kvs --machines machines.csv --bind 0.0.0.0"
    ),
    args
);

return await Rum.Cli.Output.CommandLineRunner.RunAsync("rum-bench", Rum.Bench.BenchCommands.Build(), args);

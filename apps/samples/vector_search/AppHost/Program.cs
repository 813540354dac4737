var builder = DistributedApplication.CreateBuilder(args);

var memory = builder.AddRum("memory");

builder.AddProject<Projects.Loader>("loader").WithReference(memory).WaitFor(memory);
builder
    .AddProject<Projects.Search>("search")
    .WithReference(memory)
    .WaitFor(memory)
    .WithHttpEndpoint(port: 5080)
    .WithHttpHealthCheck("/health");

builder.Build().Run();

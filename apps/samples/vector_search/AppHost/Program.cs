var builder = DistributedApplication.CreateBuilder(args);

var memory = builder.AddRum("memory");

builder.AddDotnetProject("loader", "../Loader/Loader.csproj").WithReference(memory).WaitFor(memory);
builder
    .AddDotnetProject("search", "../Search/Search.csproj")
    .WithReference(memory)
    .WaitFor(memory)
    .WithHttpEndpoint(port: 5080)
    .WithHttpHealthCheck("/health");

builder.Build().Run();

// An Orleans application whose grain state is ten times its own peak memory:
//   rum silo run --dev --memory 3G
//   grain_state
// --times sets another factor, --port Orleans' port, and --endpoints and --key-file another cluster.
using System.Diagnostics;
using GrainStateSample;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

const int DocumentBytes = 63 << 10;
const int Batch = 16;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
IConfiguration settings = builder.Configuration;
builder.Logging.SetMinimumLevel(LogLevel.Error);
builder.Services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>();
builder.UseOrleans(silo =>
    silo.UseLocalhostClustering(settings.GetValue("port", 11111), gatewayPort: 0)
        .AddRumGrainStorage("rum", options =>
        {
            options.Map.Endpoints = settings["endpoints"] ?? options.Map.Endpoints;
            options.Map.KeyFile = settings["key-file"];
        })
);
using IHost host = builder.Build();
await host.StartAsync();
IGrainFactory grains = host.Services.GetRequiredService<IGrainFactory>();

// A tenth more than asked for, because the process still grows a little while it reads.
double goal = settings.GetValue("times", 10.0) * 1.1;
int documents = 0;
for (; (long)documents * DocumentBytes < goal * PeakBytes(); documents += Batch)
    await Task.WhenAll(Enumerable.Range(documents, Batch).Select(id => Document(id).SaveAsync(ContentOf(id))));
for (int first = 0; first < documents; first += Batch)
    await Task.WhenAll(Enumerable.Range(first, Batch).Select(VerifyAsync));

long stored = (long)documents * DocumentBytes;
Console.WriteLine(
    $"verified {stored >> 20} MiB in {documents} grains with a peak memory of {PeakBytes() >> 20} MiB: "
        + $"{(double)stored / PeakBytes():F1} times"
);
await host.StopAsync();

IDocumentGrain Document(int id) => grains.GetGrain<IDocumentGrain>(id);

async Task VerifyAsync(int id)
{
    if (!(await Document(id).TakeAsync()).SequenceEqual(ContentOf(id)))
        throw new InvalidDataException($"document {id} has changed");
}

static byte[] ContentOf(int id)
{
    byte[] content = new byte[DocumentBytes];
    for (int at = 0; at < content.Length; at += sizeof(long))
        BitConverter.TryWriteBytes(content.AsSpan(at), ((long)id << 32) | (uint)at);
    return content;
}

static long PeakBytes()
{
    using var process = Process.GetCurrentProcess();
    return Math.Max(process.PeakWorkingSet64, process.WorkingSet64);
}

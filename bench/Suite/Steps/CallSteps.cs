using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>Calls: the heap, allocations, the .NET client, and what a silo and a client cost that do nothing.</summary>
internal static class CallSteps
{
    private static readonly string[] HeapNames =
    [
        "heap.64",
        "heap.4096",
        "alloc.1m",
        "alloc.named",
        "alloc.named.pipelined",
        "open.1m",
        "open.1g",
    ];

    private static readonly string[] ClientNames = ["client.tryPin", "client.read", "client.read.far"];

    private static readonly Dictionary<string, string?> DictionaryBaselines = new()
    {
        ["dictionary.concurrent"] = null,
        ["dictionary.get.1m"] = "dictionary.concurrent",
        ["dictionary.get.10m"] = "dictionary.get.1m",
        ["dictionary.add.1m"] = null,
        ["dictionary.add.10m"] = "dictionary.add.1m",
        ["dictionary.far.single"] = null,
        ["dictionary.far.pages"] = null,
        ["dictionary.far.batch"] = "dictionary.far.single",
    };

    public static IEnumerable<BenchStep> All() =>
        [
            new(HeapNames, OneOnly, 1, Heap)
            {
                Of = name =>
                    name switch
                    {
                        "heap.64" => "malloc.64",
                        "heap.4096" => "malloc.4096",
                        "open.1g" => "open.1m",
                        _ => null,
                    },
                Quick = OneOnly,
            },
            new(ClientNames, SplitOnly, 1, Client)
            {
                Of = name =>
                    name switch
                    {
                        "client.read" => "memcpy",
                        "client.read.far" => "fault.read.shm",
                        _ => null,
                    },
                Quick = SplitOnly,
            },
            new([.. DictionaryBaselines.Keys], FreeOnly, 1, DictionaryCalls) { Of = name => DictionaryBaselines[name] },
            new(["idle.cpu_us_per_s"], SplitOnly, 1, Idle),
        ];

    private static Dictionary<string, Sample> Heap(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo", layout);
        return ByName(
            context.RunProgram(
                context.Program("heap"),
                ["--cpu", Text(layout.ProgramCpu() ?? 0), "--peers", Text(silo.ProcessId)],
                ("RUM_MACHINES", silo.MachinesFile),
                ("RUM_CACHE", Text(context.CacheMib) + "M")
            )
        );
    }

    private static Dictionary<string, Sample> Client(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo", layout);
        return ByName(
            context.RunRum(
                layout,
                [
                    "bench",
                    "client",
                    "--machines",
                    silo.MachinesFile,
                    "--mib",
                    Text(context.Mib),
                    "--cache-mib",
                    Text(context.CacheMib),
                    "--peers",
                    Text(silo.ProcessId),
                ]
            )
        );
    }

    private static Dictionary<string, Sample> DictionaryCalls(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo", layout);
        string[] words = ["bench", "client", "--dictionary", "--machines", silo.MachinesFile];
        return ByName(context.RunRum(layout, [.. words, "--peers", Text(silo.ProcessId)]));
    }

    private static Dictionary<string, Sample> Idle(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo", layout);
        return new()
        {
            ["idle.cpu_us_per_s"] = BenchContext.ToSample(
                context.RunProgram(
                    context.Program("fault"),
                    [
                        "--pattern",
                        "idle",
                        "--mib",
                        "32",
                        "--ops",
                        Text(context.Quick ? 5 : 10),
                        "--peers",
                        Text(silo.ProcessId),
                    ],
                    ("RUM_MACHINES", silo.MachinesFile),
                    ("RUM_TRANSPORT", "shm"),
                    ("RUM_CACHE", "8M")
                )[^1]
            ),
        };
    }
}

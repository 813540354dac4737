namespace Rum.Bench;

/// <summary>Which process runs on which CPU while a figure is taken.</summary>
internal enum BenchLayout
{
    /// <summary>The program on CPU 0, the servers on CPU 1.</summary>
    Split,

    /// <summary>Everything on CPU 0.</summary>
    One,

    /// <summary>Where the scheduler puts it.</summary>
    Free,

    /// <summary>As <see cref="Split"/>, but in two network namespaces joined by veth, and with keys.</summary>
    Network,
}

internal static class BenchLayouts
{
    /// <summary>In the order in which they are measured.</summary>
    public static readonly BenchLayout[] All =
    [
        BenchLayout.One,
        BenchLayout.Split,
        BenchLayout.Free,
        BenchLayout.Network,
    ];

    public static int? ProgramCpu(this BenchLayout layout) => layout == BenchLayout.Free ? null : 0;

    public static int? ServerCpu(this BenchLayout layout) =>
        layout switch
        {
            BenchLayout.Split or BenchLayout.Network => 1,
            BenchLayout.One => 0,
            _ => null,
        };

    public static string Name(this BenchLayout layout) =>
        layout switch
        {
            BenchLayout.Split => "split",
            BenchLayout.One => "one",
            BenchLayout.Network => "network",
            _ => "free",
        };
}

namespace Rum.Bench;

/// <summary>What a <see cref="BenchWire"/> is like.</summary>
/// <param name="Mtu">Of every interface.</param>
/// <param name="Offload">Whether large packets pass whole, as through NICs with segmentation offload.</param>
/// <param name="Middle">What is between the ends.</param>
internal sealed record WireSettings(int Mtu = 9000, bool Offload = true, WireMiddle Middle = WireMiddle.Nothing)
{
    /// <summary>What each end may send, in tc's notation; null for no limit.</summary>
    public string? Rate { get; init; }

    /// <summary>The wire of a kind of server, by the words of its name.</summary>
    public static WireSettings Of(string kind)
    {
        string[] words = kind.Split('.');
        return new(
            words.Contains("1500") ? 1500 : 9000,
            !words.Contains("soft"),
            words.Contains("narrow") ? WireMiddle.Bridge
                : words.Contains("far") ? WireMiddle.Gap
                : WireMiddle.Nothing
        )
        {
            Rate = Array.Find(words, static word => word.EndsWith("gbit", StringComparison.Ordinal)),
        };
    }
}

/// <summary>What is between the ends of a <see cref="BenchWire"/>.</summary>
internal enum WireMiddle
{
    Nothing,

    /// <summary>A bridge, which can limit the rate.</summary>
    Bridge,

    /// <summary>Two interfaces, between which a relay must pass the packets.</summary>
    Gap,
}

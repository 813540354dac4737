using System.Globalization;

namespace Rum.Tests;

/// <summary>
/// What tests of decoders share; they carry the trait kind=fuzz. In make test their inputs are always the same; make
/// fuzz runs them again and again, each time with another RUM_FUZZ_SEED.
/// </summary>
internal static class Fuzz
{
    private static readonly int Run = int.Parse(
        Environment.GetEnvironmentVariable("RUM_FUZZ_SEED") ?? "0",
        CultureInfo.InvariantCulture
    );

    /// <summary>A test's own seed, as it is in this run.</summary>
    public static int Seed(int own) => unchecked((Run * 101) + own);

    /// <summary>A copy with a few bytes changed, now and then cut short, and never equal to the original.</summary>
    public static byte[] Mutate(ReadOnlySpan<byte> good, Random random)
    {
        ReadOnlySpan<byte> edges = [0, 1, 0x7F, 0x80, 0xFF];
        byte[] bad = good.ToArray();
        while (good.SequenceEqual(bad) || random.Next(2) == 0)
        {
            Span<byte> rest = bad.AsSpan(random.Next(bad.Length));
            if (random.Next(3) == 0)
                rest[..Math.Min(rest.Length, 1 << random.Next(4))].Fill(edges[random.Next(edges.Length)]);
            else
                rest[0] = (byte)random.Next(256);
        }
        return random.Next(8) == 0 ? bad[..random.Next(bad.Length)] : bad;
    }
}

namespace Rum.FastPath.Drivers;

/// <summary>One of a silo's engines. Clients and silos agree on who owns a shard by this rule alone.</summary>
internal readonly record struct EnginePlace(int Index, int Count)
{
    /// <summary>The most engines of a silo: the bits of a doorbell.</summary>
    public const int CountMax = 64;

    public static EnginePlace Only => new(0, 1);

    public static int OwnerOf(int shard, int engines) => engines == 1 ? 0 : (int)((uint)shard % (uint)engines);

    public bool Owns(int shard) => OwnerOf(shard, Count) == Index;
}

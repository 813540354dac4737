namespace Rum.Session;

/// <summary>
/// The machines file of some options. For <see cref="RumClientOptions.Silos"/> it is a temporary one, which is read
/// once.
/// </summary>
internal readonly struct MachinesPath : IDisposable
{
    private readonly bool _isTemporary;

    internal MachinesPath(RumClientOptions options)
    {
        Path = options.Machines;
        if (options.SiloLines is not { } lines)
            return;
        (Path, _isTemporary) = (System.IO.Path.GetTempFileName(), true);
        File.WriteAllText(Path, lines);
    }

    /// <summary>Null: that of the environment, else the local development silo.</summary>
    internal string? Path { get; }

    public void Dispose()
    {
        if (_isTemporary)
            File.Delete(Path!);
    }
}

namespace Rum.Client.Child;

/// <summary>The writer of a named segment, of which each version is filled with its number.</summary>
internal static class Versions
{
    /// <summary>Writes a version for each line "NUMBER BYTES [close|unflushed]".</summary>
    internal static Task<int> Write(string[] arguments)
    {
        RumMemory.Init();
        nint address = RumMemory.GetOrAlloc(1, arguments[0]);
        while (Console.ReadLine()?.Split(' ') is [var number, var size, .. var rest])
        {
            int bytes = int.Parse(size, null);
            RumMemory.Span(RumMemory.Realloc(address, bytes), bytes).Fill(byte.Parse(number, null));
            if (rest is ["close"])
                RumMemory.Close(address);
            else if (rest is [])
                RumMemory.Flush();
            Console.WriteLine($"version {number}.");
        }
        return Task.FromResult(0);
    }
}

using System.Runtime.InteropServices;

namespace Rum.Simulation.Files;

/// <summary>A write: its number is in each word that it wrote.</summary>
internal sealed class ModelWrite(ulong stamp, long begun)
{
    public ulong Stamp => stamp;

    public long Begun => begun;

    /// <summary>When it was acknowledged, or its process died; until then it may or may not be there.</summary>
    public long Ended { get; set; } = long.MaxValue;
}

/// <summary>
/// What a file may hold. It is made of cells that are written as wholes, eight in a page, so that writers meet in
/// pages. A write may be there until one was acknowledged that began after it had ended.
/// </summary>
internal sealed class FileModel(string name)
{
    /// <summary>Bytes of a cell.</summary>
    public const int CellBytes = 512;

    private static readonly ModelWrite Nothing = new(0, 0) { Ended = 0 };

    private sealed class Cell
    {
        public readonly List<ModelWrite> Writes = [Nothing];
        public int Changes;
    }

    private readonly List<Cell> _cells = [];

    public string Name { get; set; } = name;

    /// <summary>How long it is at least, for who finds it after its writer died.</summary>
    public int CellsFlushed { get; set; }

    /// <summary>Its length: what was acknowledged, or set.</summary>
    public int Cells { get; set; }

    /// <summary>Its length is being changed, or a range of it cleared: nothing else is begun on it then.</summary>
    public bool Busy { get; set; }

    /// <summary>Operations under way.</summary>
    public int Active { get; set; }

    public void Begin(int first, int count, ModelWrite write)
    {
        for (int i = first; i < first + count; i++)
        {
            At(i).Writes.Add(write);
            At(i).Changes++;
        }
    }

    public void Acknowledge(int first, int count, ModelWrite write)
    {
        for (int i = first; i < first + count; i++)
        {
            At(i).Writes.RemoveAll(other => other.Ended <= write.Begun);
            At(i).Changes++;
        }
        Cells = Math.Max(Cells, first + count);
    }

    /// <summary>The writer died: what was under way has ended, and is there or not.</summary>
    public void Die(long now)
    {
        foreach (ModelWrite write in _cells.SelectMany(static cell => cell.Writes))
            write.Ended = Math.Min(write.Ended, now);
        (Busy, Active) = (false, 0);
    }

    /// <summary>A range is zeros; <paramref name="maybe"/>: or not, because the writer died meanwhile.</summary>
    public void Clear(int first, int end, bool maybe = false)
    {
        for (int i = first; i < Math.Min(end, _cells.Count); i++)
        {
            if (!maybe)
                _cells[i].Writes.Clear();
            _cells[i].Writes.Add(Nothing);
            _cells[i].Changes++;
        }
    }

    /// <summary>A number that changes with whatever is done to a range.</summary>
    public int Changes(int first, int count)
    {
        int changes = 0;
        for (int i = first; i < first + count; i++)
            changes += At(i).Changes;
        return changes;
    }

    /// <summary>What is wrong with a cell that reads so; null: nothing.</summary>
    public string? Wrong(int index, ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(bytes);
        int other = words.IndexOfAnyExcept(words[0]);
        if (other >= 0)
            return $"cell {index} of {Name} is of two writes: {words[0]} and {words[other]}";
        foreach (ModelWrite write in At(index).Writes)
            if (write.Stamp == words[0])
                return null;
        return $"cell {index} of {Name} is {words[0]}, "
            + $"and may be {string.Join(" or ", At(index).Writes.Select(static write => write.Stamp))}";
    }

    /// <summary>Cells up to the last that can't be zeros.</summary>
    public int CellsWritten
    {
        get
        {
            int count = _cells.Count;
            while (count > 0 && _cells[count - 1].Writes.Exists(static write => write.Stamp == 0))
                count--;
            return count;
        }
    }

    private Cell At(int index)
    {
        while (_cells.Count <= index)
            _cells.Add(new Cell());
        return _cells[index];
    }
}

using Rum.Core;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Binds each tenant name to one number and one key generation. Empty below feature level 1.</summary>
internal sealed class TenantTable(DecreeCounter decrees)
{
    /// <summary>The most tenants of a cluster.</summary>
    public const int Max = 65_536;

    private readonly SortedDictionary<uint, Binding> _byNumber = [];
    private readonly Dictionary<string, Binding> _byName = [];

    /// <summary>The log index of the last change.</summary>
    public ulong ChangedIn { get; private set; }

    public int Count => _byNumber.Count;

    /// <summary>Ordered by number.</summary>
    public IEnumerable<Binding> Values => _byNumber.Values;

    public Binding? Find(string name) => _byName.GetValueOrDefault(name);

    public Binding? Find(KeyOwner number) => _byNumber.GetValueOrDefault(number.Value);

    /// <summary>Sets a name's number, which no other name has, and its generation.</summary>
    public Binding Set(string name, KeyOwner number, uint generation)
    {
        Remove(name);
        var binding = new Binding(name, number, generation, decrees.Current);
        _byNumber.Add(number.Value, binding);
        _byName.Add(name, binding);
        MarkChanged();
        return binding;
    }

    public void Remove(string name)
    {
        if (_byName.Remove(name, out Binding? binding))
            _byNumber.Remove(binding.Number.Value);
    }

    /// <summary>Makes the silos fetch the directory.</summary>
    public void MarkChanged() => ChangedIn = decrees.Current;

    public void Write(ref SpanWriter to)
    {
        to.U64(ChangedIn);
        to.U32((uint)Count);
        foreach (Binding binding in Values)
        {
            to.String(binding.Name);
            to.U32(binding.Number.Value);
            to.U32(binding.Generation);
        }
    }

    public bool Read(ref SpanReader from)
    {
        ChangedIn = from.U64();
        for (int left = from.Count(2 + 4 + 4); left > 0; left--)
        {
            var binding = new Binding(from.String(), new KeyOwner(from.U32()), from.U32(), 0);
            if (
                binding is not { Name.Length: > 0 and <= KeyOwner.NameMax, Number.IsTenant: true }
                || !_byNumber.TryAdd(binding.Number.Value, binding)
                || !_byName.TryAdd(binding.Name, binding)
            )
                return false;
        }
        return !from.Failed;
    }

    /// <summary>
    /// A tenant. <paramref name="SetIn"/> is for the leader's log messages and is not part of the state.
    /// </summary>
    public sealed record Binding(string Name, KeyOwner Number, uint Generation, ulong SetIn);
}

using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Rum.Core;
using Rum.Core.Keys;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Keys;

/// <summary>
/// What a key file holds: the root keys of a cluster, which its silos have, or the key of one tenant, which its
/// programs have. All other keys follow from a root key (HKDF), so silos keep no list of them. Of several root keys all
/// are taken and the last is used; one that was added to others only when all silos had time to read it
/// (<see cref="SettlesAfter"/>). Immutable, for the life of the process.
/// </summary>
internal sealed unsafe class ClusterKeys
{
    /// <summary>The longest name of a tenant.</summary>
    public const int NameMax = KeyOwner.NameMax;

    /// <summary>
    /// For so long after a key file has changed the last root key is taken, and the one before it used still.
    /// </summary>
    public static readonly TimeSpan SettlesAfter = TimeSpan.FromMinutes(10);

    private const int SecretBytes = KeyFileReader.SecretBytes,
        FileBytesMax = KeyFileReader.FileBytesMax;

    private readonly byte* _secrets = KeyMemory.Rent(); // the roots, and at the end the own key
    private readonly List<ulong> _roots = [];
    private readonly byte[] _card = new byte[KeyCard.Bytes];

    private ClusterKeys() { }

    /// <summary>Whether these are root keys: who has them is a silo, or may do what silos may.</summary>
    public bool IsRoot => _roots.Count > 0;

    /// <summary>Whose key handshakes begin with, in words.</summary>
    public string Owner =>
        IsRoot ? "silos"
        : Tenant.Length == 0 ? "operators"
        : $"tenant {Tenant}";

    /// <summary>The tenant whose key this is, empty where it is none's.</summary>
    public string Tenant => NameIn(_card);

    /// <summary>Whose key handshakes begin with.</summary>
    internal ReadOnlySpan<byte> Card => _card;

    /// <summary>The ids of the root keys.</summary>
    internal IReadOnlyList<ulong> RootIds => _roots;

    /// <summary>That key.</summary>
    internal ReadOnlySpan<byte> Secret => new(_secrets + KeyMemory.Piece - SecretBytes, SecretBytes);

    /// <summary>Why this machine can't seal frames, null where it can.</summary>
    public static string? WhyUnusable => SealLibrary.WhyNot();

    /// <summary>Reads a key file.</summary>
    /// <exception cref="KeyFileException">It can't be read, holds no key, or this machine can't seal
    /// frames.</exception>
    public static ClusterKeys Read(string path)
    {
        if (SealLibrary.WhyNot() is { } why)
            throw new KeyFileException($"keys cannot be used on this machine: {why}");
        using NativeRegion memory = KeyMemory.NewBlock(FileBytesMax);
        Span<byte> text = ReadInto(new Span<byte>(memory.Start, FileBytesMax), path);
        var keys = new ClusterKeys();
        try
        {
            keys.Parse(text);
        }
        catch (FormatException e)
        {
            throw new KeyFileException(
                $"{path}: {e.Message}. Generate a key file with: rum key init FILE, rum key tenant NAME"
            );
        }
        finally
        {
            text.Clear();
        }
        if (keys._roots.Count > 1 && !StateOf(path).Settled)
            keys.SpeakBy(keys._roots[^2]);
        if (keys.Secret.IndexOfAnyExcept((byte)0) < 0)
            throw new KeyFileException(
                $"{path} holds no key. Generate one with: rum key init FILE, rum key tenant NAME"
            );
        return keys;
    }

    /// <summary>
    /// What a key file must be read again for: that it was changed, or that its last key is to be used now.
    /// </summary>
    public static (DateTime Changed, bool Settled) StateOf(string path)
    {
        // Kubernetes changes what a link points to.
        DateTime changed = (
            new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true) ?? new FileInfo(path)
        ).LastWriteTimeUtc;
        return (changed, DateTime.UtcNow - changed >= SettlesAfter);
    }

    private static Span<byte> ReadInto(Span<byte> buffer, string path)
    {
        int length = 0;
        try
        {
            using SafeFileHandle file = File.OpenHandle(path);
            for (int more = 1; more > 0 && length < buffer.Length; length += more)
                more = RandomAccess.Read(file, buffer[length..], length);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new KeyFileException($"cannot read key file {path}: {e.Message}");
        }
        return length < buffer.Length
            ? buffer[..length]
            : throw new KeyFileException($"{path} is too long for a key file");
    }

    /// <summary>Draws a root key into a new file, which only its owner may read.</summary>
    /// <exception cref="KeyFileException">The file is there already, or can't be made.</exception>
    public static void Create(string path)
    {
        Span<byte> root = stackalloc byte[SecretBytes];
        SystemRandom.Fill(root);
        string text =
            "# The root key of a RUM cluster. It grants full access: "
            + $"keep it only on the silos' machines.\nroot {Convert.ToHexStringLower(root)}\n";
        root.Clear();
        try
        {
            using var file = new FileStream(
                path,
                new FileStreamOptions
                {
                    Mode = FileMode.CreateNew,
                    Access = FileAccess.Write,
                    UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                }
            );
            file.Write(Encoding.ASCII.GetBytes(text));
            file.Flush(flushToDisk: true);
        }
        catch (IOException) when (File.Exists(path))
        {
            throw new KeyFileException(
                $"{path} already exists and was not overwritten. Specify another file for a new key"
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new KeyFileException($"cannot create key file {path}: {e.Message}");
        }
    }

    /// <summary>The key file of a tenant's programs.</summary>
    /// <exception cref="KeyFileException">These are no root keys, or the name is none.</exception>
    public string OfTenantNamed(string name) => OfTenantNamed(name, 0);

    /// <summary>
    /// The key file of one generation. Only the secret depends on the generation, so 0.1 clients can use the file.
    /// </summary>
    internal string OfTenantNamed(string name, uint generation)
    {
        if (!IsRoot)
            throw new KeyFileException($"only a root key can derive other keys, and this is the key of {Owner}");
        byte[] bytes = Encoding.ASCII.GetBytes(name);
        if (!KeyCard.IsName(bytes))
            throw new KeyFileException(
                $"'{name}' is not a valid tenant name: use 1 to {NameMax} letters, digits, '-', '_' and '.'"
            );
        Span<byte> card = stackalloc byte[KeyCard.Bytes],
            secret = stackalloc byte[SecretBytes];
        KeyCard.Write(card, _roots[^1], KeyCard.OfTenant, bytes);
        Invariant.Check(TryFind(card, secret, generation));
        string text =
            $"# The RUM key of tenant {name}, generation {generation}. Set RUM_KEY_FILE to this file.\n"
            + $"tenant {name} {_roots[^1]:x16} {Convert.ToHexStringLower(secret)}\n";
        secret.Clear();
        return text;
    }

    /// <summary>The key file of operators.</summary>
    /// <exception cref="KeyFileException">These are no root keys.</exception>
    public string OfOperatorsFile()
    {
        if (!IsRoot)
            throw new KeyFileException($"only a root key can derive other keys, and this is the key of {Owner}");
        Span<byte> card = stackalloc byte[KeyCard.Bytes],
            secret = stackalloc byte[SecretBytes];
        KeyCard.Write(card, _roots[^1], KeyCard.OfOperators, default);
        Invariant.Check(TryFind(card, secret));
        string text =
            "# The operator key of a RUM cluster. It grants access to all memory and settings. "
            + $"Set RUM_KEY_FILE to this file.\noperator {_roots[^1]:x16} {Convert.ToHexStringLower(secret)}\n";
        secret.Clear();
        return text;
    }

    /// <summary>The key that a card names. False: it follows from none of these roots.</summary>
    internal bool TryFind(ReadOnlySpan<byte> card, Span<byte> secret, uint generation = 0)
    {
        int root = _roots.IndexOf(RootIn(card));
        ReadOnlySpan<byte> name = card.Slice(10, Math.Min(card[9], (byte)NameMax));
        if (
            root < 0
            || card[8] > KeyCard.OfOperators
            || (card[8] == KeyCard.OfTenant ? !KeyCard.IsName(name) : card[9] != 0)
        )
            return false;
        Derive(
            new ReadOnlySpan<byte>(_secrets + (root * SecretBytes), SecretBytes),
            KeyCard.InfoOf(card[8]),
            generation == 0 ? name : [.. name, .. Encoding.ASCII.GetBytes($"#{generation}")],
            secret
        );
        return true;
    }

    /// <summary>Whether these are root keys, and that one isn't among them any more.</summary>
    public bool HasRetired(ulong root) => IsRoot && !_roots.Contains(root);

    /// <summary>Whether a key file that was read again has the same contents.</summary>
    internal bool IsSameAs(ClusterKeys other) =>
        _roots.SequenceEqual(other._roots) && Card.SequenceEqual(other.Card) && Secret.SequenceEqual(other.Secret);

    /// <summary>The tenant that a card names, not yet authenticated; null for any other card.</summary>
    internal static string? TenantIn(ReadOnlySpan<byte> card) =>
        card[8] == KeyCard.OfTenant && card[9] <= NameMax ? NameIn(card) : null;

    /// <summary>The id of the root key that a card names.</summary>
    internal static ulong RootIn(ReadOnlySpan<byte> card) => BinaryPrimitives.ReadUInt64LittleEndian(card);

    /// <summary>Whose key a card names that <see cref="TryFind"/> knows.</summary>
    internal static KeyOwner OwnerIn(ReadOnlySpan<byte> card) =>
        card[8] switch
        {
            KeyCard.OfSilos => default,
            KeyCard.OfOperators => KeyOwner.Operators,
            _ => KeyOwner.OfTenant(card.Slice(10, card[9])),
        };

    private static string NameIn(ReadOnlySpan<byte> card) => Encoding.ASCII.GetString(card.Slice(10, card[9]));

    private static void Derive(ReadOnlySpan<byte> root, ReadOnlySpan<byte> what, ReadOnlySpan<byte> name, Span<byte> to)
    {
        Span<byte> all = stackalloc byte[64];
        what.CopyTo(all);
        name.CopyTo(all[what.Length..]);
        Sha256.Derive(root, all[..(what.Length + name.Length)], to);
    }

    private void Parse(Span<byte> text)
    {
        Span<byte> roots = new(_secrets, KeyMemory.Piece - SecretBytes),
            own = new(_secrets + roots.Length, SecretBytes),
            id = stackalloc byte[SecretBytes];
        for (var reader = new KeyFileReader(text); reader.Read(_card, own); )
        {
            if (reader.Roots == 0)
                continue;
            own.CopyTo(roots[(_roots.Count * SecretBytes)..]);
            Derive(own, KeyCard.RootIdInfo, default, id);
            _roots.Add(BinaryPrimitives.ReadUInt64LittleEndian(id));
            SpeakBy(_roots[^1]);
        }
    }

    private void SpeakBy(ulong root)
    {
        KeyCard.Write(_card, root, KeyCard.OfSilos, default);
        Invariant.Check(TryFind(_card, new Span<byte>(_secrets + KeyMemory.Piece - SecretBytes, SecretBytes)));
    }
}

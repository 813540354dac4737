using System.Text;
using Garnet.server.ACL;
using Rum.FastPath.Linux;

namespace Rum.KeyValue.Access;

/// <summary>
/// Changes the engine's users, in place of its ACL commands, which know no patterns. A change applies to open
/// connections at once. Any thread.
/// </summary>
/// <param name="users">The engine's list.</param>
/// <param name="file">The ACL file; empty: there is none.</param>
internal sealed class UserList(AccessControlList users, string file)
{
    public const string Default = "default";

    private readonly Lock _gate = new();

    public bool HasFile => file.Length > 0;

    /// <summary>Whether a client needs no password, although no ACL file says so.</summary>
    public bool IsUnprotected => !HasFile && Find(Default) is { IsEnabled: true, IsPasswordless: true };

    public IEnumerable<User> All => users.GetUserHandles().Values.Select(static handle => handle.User);

    /// <summary>Reads an ACL file.</summary>
    /// <exception cref="FormatException">It cannot be used; the message names the line.</exception>
    public static Dictionary<string, ScopedUser> Read(string file)
    {
        string[] lines;
        try
        {
            lines = File.ReadAllLines(file, Encoding.Latin1);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new FormatException($"cannot read {file}: {e.Message}", e);
        }
        Dictionary<string, ScopedUser> all = [];
        for (int i = 0; i < lines.Length; i++)
        {
            string[] words = lines[i].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            if (words is [] or [['#', ..], ..])
                continue;
            try
            {
                if (words.Length < 2 || !words[0].Equals("user", StringComparison.OrdinalIgnoreCase))
                    throw new FormatException("a line must have the form: user NAME RULE...");
                string name = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(words[1]));
                IEnumerable<byte[]> rules = words.Skip(2).Select(Encoding.Latin1.GetBytes);
                all[name] = ScopedUser.From(all.GetValueOrDefault(name), name, rules, Encoding.UTF8);
            }
            catch (FormatException e)
            {
                throw new FormatException($"{file}:{i + 1}: {e.Message}", e);
            }
        }
        return all;
    }

    public User? Find(string name) => users.GetUserHandle(name)?.User;

    /// <summary>Applies all rules, or throws a <see cref="FormatException"/> and applies none.</summary>
    public void Set(string name, IEnumerable<byte[]> rules)
    {
        lock (_gate)
            Put(ScopedUser.From(Find(name), name, rules, Encoding.ASCII));
    }

    /// <summary>Removes a user other than the default one. Its connections lose all permissions.</summary>
    public bool Delete(string name)
    {
        lock (_gate)
        {
            if (users.GetUserHandle(name) is not { } handle)
                return false;
            handle.TrySetUser(new User(name), handle.User);
            return users.DeleteUserHandle(name);
        }
    }

    /// <summary>Replaces all users by those of the file, or throws and changes nothing.</summary>
    /// <param name="password">The default user's, unless the file defines that user.</param>
    public void Load(string password)
    {
        Dictionary<string, ScopedUser> read = Read(file);
        string[] rules = ["on", "~*", "&*", "+@all", password.Length > 0 ? $">{password}" : "nopass"];
        read.TryAdd(Default, ScopedUser.From(null, Default, rules.Select(Encoding.UTF8.GetBytes), Encoding.UTF8));
        lock (_gate)
        {
            foreach (User gone in All.Where(one => !read.ContainsKey(one.Name)).ToArray())
                Delete(gone.Name);
            foreach (ScopedUser user in read.Values)
                Put(user);
        }
    }

    public void Save()
    {
        lock (_gate)
            Replace([.. All.SelectMany(static user => ScopedUser.Describe(user).Append((byte)'\n'))]);
    }

    // A kill or a full disk leaves the old file. A link to it is kept.
    private void Replace(ReadOnlySpan<byte> text)
    {
        bool exists = File.Exists(file);
        string target = (exists ? File.ResolveLinkTarget(Path.GetFullPath(file), true)?.FullName : null) ?? file;
        using DurableFile replacement = DurableFile.Begin(target);
        replacement.Stream.Write(text);
        replacement.Commit();
    }

    private void Put(User user)
    {
        if (users.GetUserHandle(user.Name) is { } handle)
            handle.TrySetUser(user, handle.User);
        else
            users.AddUserHandle(new UserHandle(user));
    }
}

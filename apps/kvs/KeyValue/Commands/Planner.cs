using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Reads a command's keys, and writes the changes that carry it out and its reply. It changes nothing itself. Without a
/// reply, the client gets that of the first change.
/// </summary>
internal delegate void Plan(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply);

/// <summary>Whether the engine carries a command out as Redis does, with the keys as they are now.</summary>
internal delegate bool Suits(EngineSession engine, CommandFrame command);

/// <summary>
/// Carries out a command by reading first and then writing. Unlike other commands of this server, such a command is
/// stored atomically with the rest of its transaction, unless it depends on an earlier write there.
/// </summary>
/// <param name="Plan">What it does.</param>
/// <param name="Suits">When the engine can have it instead; null: never.</param>
/// <param name="Harmless">Writes after which the engine can still have it.</param>
internal sealed record Planner(Plan Plan, Suits? Suits = null, params string[] Harmless)
{
    /// <summary>Finds the keys among a command's strings.</summary>
    public Func<byte[][], byte[][]> Keys { get; init; } = static words => [words[1]];

    /// <summary>Whether it reads only the hash field that follows the key.</summary>
    public bool ReadsField { get; init; }

    /// <summary>
    /// Whether <see cref="Suits"/> counts only while no other client runs, because the engine would destroy what one
    /// writes after the check.
    /// </summary>
    public bool SuitsOnlyAlone { get; init; }

    public static byte[][] AllKeys(byte[][] words) => words[1..];

    public CommandEntry For(string name, int arity, bool needsRoom = false) =>
        new(name, arity, Run, NeedsRoom: needsRoom) { Planner = this };

    /// <summary>Whether the session can rely on <see cref="Suits"/> now.</summary>
    public bool TrustsCheck(ClientSession session) => !SuitsOnlyAlone || session.Server.Gate.IsAlone;

    /// <summary>Carries a command out by itself.</summary>
    public void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        using Loan loan = session.Borrow();
        if (TrustsCheck(session) && Suits?.Invoke(loan.Engine, command) == true)
        {
            reply.Raw(session.Engine.Ask(command).Bytes);
            return;
        }
        SessionState.SetAsking(session.Engine.Engine, 0);
        byte[][] keys = Keys(command.ToArrays());
        if (!session.IsAllowed(command, reply) || !loan.HasKeys(keys, reply))
            return;
        var changes = new Changes();
        var planned = new ReplyWriter { IsResp3 = reply.IsResp3 };
        do
        {
            foreach (byte[] key in keys)
                session.Server.Engine.Watch(loan.Engine, session.Database, key);
            changes.Clear();
            planned.Clear();
            Plan(loan.Engine, command, changes, planned);
        } while (!TryCarryOut(loan.Engine, changes, planned.Written, reply));
    }

    // False: a key has changed since the plan was made.
    private static bool TryCarryOut(
        EngineSession engine,
        Changes changes,
        ReadOnlySpan<byte> planned,
        ReplyWriter reply
    )
    {
        Reply result = changes.Execute(engine);
        if (result.IsNull)
            return false;
        ReadOnlySpan<byte> replies = result.Elements;
        reply.Raw(
            result.IsError ? result.Bytes
            : planned.IsEmpty ? Reply.Take(ref replies).Bytes
            : planned
        );
        return true;
    }
}

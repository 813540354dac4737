using Garnet.common;
using Garnet.server;

namespace Rum.KeyValue.Scripts;

/// <summary>Where the engine hands over what a script asks for (<see cref="Sandbox"/>).</summary>
internal sealed class ScriptProcedure(ScriptProcedure.Answer answer) : CustomProcedure
{
    /// <summary>What the engine calls those for <c>redis.call</c> and <c>redis.acl_check_cmd</c>.</summary>
    public const string Call = "RUM.CALL",
        May = "RUM.MAY";

    /// <summary>The reply to a command, in RESP's form.</summary>
    public delegate ReadOnlySpan<byte> Answer(ref CustomProcedureInput command);

    /// <inheritdoc/>
    public override bool Execute<TGarnetApi>(
        TGarnetApi garnetApi,
        ref CustomProcedureInput procInput,
        ref MemoryResult<byte> output
    )
    {
        ReadOnlySpan<byte> reply = answer(ref procInput);
        output = new MemoryResult<byte>(MemoryPool.Rent(reply.Length), reply.Length);
        reply.CopyTo(output.MemoryOwner.Memory.Span);
        return true;
    }
}

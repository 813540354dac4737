using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>The requests and the answer for watching and listing names.</summary>
internal static class NameWatchCodec
{
    private const int NameBytes = 20;
    private const int StateBytes = 19;

    private enum Kind : byte
    {
        // 80 is the first byte of Paxos messages.
        GetNames = 81,
        WatchName = 83,
        ListNames = 90,
    }

    /// <summary>False: it is another request, and nothing was written.</summary>
    public static bool TryWrite(ref SpanWriter to, CouncilRequest request)
    {
        switch (request)
        {
            case WatchName it:
                to.U8((byte)Kind.WatchName);
                to.U64(it.Session.Value);
                to.U128(it.Key);
                to.U64(it.AtLeast);
                return true;
            case ListNames it:
                to.U8((byte)Kind.ListNames);
                to.U64(it.Session.Value);
                to.U128(it.After);
                return true;
            case GetNames it:
                to.U8((byte)Kind.GetNames);
                to.U32((uint)it.Names.Count);
                foreach (WatchedName name in it.Names)
                {
                    to.U128(name.Key);
                    to.U32(name.Asker.Value);
                }
                return true;
            default:
                return false;
        }
    }

    /// <summary>Null: it is another kind, and nothing was read.</summary>
    public static CouncilRequest? Read(byte kind, ref SpanReader from)
    {
        switch ((Kind)kind)
        {
            case Kind.WatchName:
                return new WatchName(new SessionId(from.U64()), from.U128(), from.U64());
            case Kind.ListNames:
                return new ListNames(new SessionId(from.U64()), from.U128());
            case Kind.GetNames:
                var names = new WatchedName[from.Count(NameBytes)];
                for (int i = 0; i < names.Length; i++)
                    names[i] = new WatchedName(from.U128(), new KeyOwner(from.U32()));
                return new GetNames(names);
            default:
                return null;
        }
    }

    public static void Write(ref SpanWriter to, NamesAnswer answer)
    {
        to.U64(answer.ChangedIn);
        to.U32((uint)answer.States.Count);
        foreach (NameState state in answer.States)
        {
            to.U64(state.Version);
            to.I64(state.Size);
            to.Bool(state.IsLost);
            to.U16((ushort)state.Refusal);
        }
    }

    public static NamesAnswer ReadAnswer(ulong decree, ulong view, ref SpanReader from)
    {
        ulong changedIn = from.U64();
        var states = new NameState[from.Count(StateBytes)];
        for (int i = 0; i < states.Length; i++)
            states[i] = new NameState(from.U64(), from.I64(), from.Bool(), (RumError)from.U16());
        return new NamesAnswer(decree, view, changedIn, states);
    }
}

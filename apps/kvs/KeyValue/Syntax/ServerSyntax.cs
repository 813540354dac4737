using Rum.KeyValue.Commands;

namespace Rum.KeyValue.Syntax;

/// <summary>The arguments of commands about the server and the connection.</summary>
internal static class ServerSyntax
{
    public static IEnumerable<Signature> All =>
        [
            new("auth", 1, Authenticate),
            new("client", 1, Unblock),
            new("lolwut", 1, Version),
            new("memory", 1, MemoryUsage),
            new("slowlog", 1, SlowCommands),
        ];

    // The engine would take an empty name for the default user.
    private static void Authenticate(ref Arguments a)
    {
        a.Require(a.Left <= 2);
        a.Require(a.Left == 1 || !a.Ahead.IsEmpty, ErrorTexts.WrongPassword);
    }

    private static void Unblock(ref Arguments a)
    {
        if (a.Left != 3 || !a.Take("UNBLOCK"))
            return;
        a.Skip(1);
        a.Require(a.Take("TIMEOUT") || a.Take("ERROR"), "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    }

    private static void Version(ref Arguments a)
    {
        if (a.Take("VERSION", 1))
            a.Integer();
    }

    private static void MemoryUsage(ref Arguments a)
    {
        if (!a.Take("USAGE"))
            return;
        a.Skip(1);
        for (int samples = 0; a.Left > 0; )
        {
            a.Require(a.Take("SAMPLES", ref samples, 1));
            a.Require(a.Index() >= 0);
        }
    }

    private static void SlowCommands(ref Arguments a)
    {
        if (a.Left == 2 && a.Take("GET"))
            a.Index("ERR count should be greater than or equal to -1", min: -1);
    }
}

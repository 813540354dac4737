using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>Which heartbeats a leader counts, by what they say that their silo has received.</summary>
public sealed class DeafSignTests
{
    [Theory]
    [InlineData(MemberState.Up, new[] { 5, 6, 6, 6, 9 }, "yy--y")]
    [InlineData(MemberState.Up, new[] { 0, 0, 0 }, "yyy")] // 5ae6d45e
    [InlineData(MemberState.Silent, new[] { 0, 0 }, "yy")]
    [InlineData(MemberState.Silent, new[] { 5, 5, 6 }, "--y")]
    internal void Only_a_silo_that_receives_or_cannot_tell_is_heard(MemberState state, int[] received, string counted)
    {
        var signs = new SiloSigns(new object(), 16);
        var member = new Member(new SiloId(2), "b", new Incarnation(7), "", "", "", "", default!, "", 0, Council: false)
        {
            State = state,
        };
        signs.Begin([member]);
        string found = "";
        foreach (int count in received)
        {
            List<(SiloSign, long)> heard = [];
            signs.Take(
                new SiloSign(member.Id, member.Incarnation, 1) { Received = (ulong)count },
                new SiloId(1),
                leads: true,
                0
            );
            signs.MoveTo(heard);
            found += heard.Count > 0 ? 'y' : '-';
        }
        Assert.Equal(counted, found);
    }
}

using System.Diagnostics;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Linux;
using Rum.Transport.Tests.SharedMemory;

namespace Rum.Transport.Tests.Agent;

/// <summary>Whose socket a program takes for the agent, and where an agent may listen.</summary>
public sealed class AgentSocketTests : IDisposable
{
    private const uint Stranger = 54321;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Root_and_the_programs_own_user_are_trusted_and_a_stranger_is_not()
    {
        string path = _directory.File("agent.sock");
        Assert.True(AgentSocket.Trusts(0, path));
        Assert.True(AgentSocket.Trusts(Descriptors.geteuid(), path));
        Assert.False(AgentSocket.Trusts(Stranger, path));
        Assert.False(AgentSocket.Trusts(Stranger, "/tmp/agent.sock"));
    }

    [Fact]
    public void A_directory_that_a_stranger_could_have_made_itself_proves_nothing()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Giving a directory to another user needs root.");
        using (Process chown = Process.Start("chown", [$"{Stranger}", _directory.Path]))
        {
            chown.WaitForExit();
            Assert.Equal(0, chown.ExitCode);
        }
        Assert.False(AgentSocket.Trusts(Stranger, _directory.File("agent.sock")));
    }

    [Fact]
    public void An_agent_refuses_a_directory_in_which_others_could_replace_its_socket()
    {
        File.SetUnixFileMode(_directory.Path, (UnixFileMode)0b111_111_111);
        IOException refusal = Assert.Throws<IOException>(() => AgentSocket.Listen(_directory.File("agent.sock")));
        Assert.Contains("install -d", refusal.Message);
    }

    [Fact]
    public void Every_user_may_connect_but_none_may_take_the_lock_and_a_second_agent_is_refused()
    {
        string path = _directory.File("run/agent.sock");
        using SharedMemoryListener first = AgentSocket.Listen(path);
        Assert.True(File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherWrite));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path + ".lock"));
        Assert.Contains("Another agent", Assert.Throws<IOException>(() => AgentSocket.Listen(path)).Message);
    }

    [Fact]
    public void A_silos_socket_is_not_taken_for_an_agent()
    {
        using var silo = new SharedMemoryPair();
        IOException refusal = Assert.Throws<IOException>(() => AgentDriver.Over(silo.Join(), silo.Path));
        Assert.Contains("is not an agent", refusal.Message);
    }
}

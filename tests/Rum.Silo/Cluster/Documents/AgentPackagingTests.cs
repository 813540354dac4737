using k8s;
using k8s.Models;
using Rum.Cli.Agent;
using Rum.FastPath.Agent;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The agent's unit and DaemonSet put its socket where programs look, and use settings that it has.</summary>
public sealed class AgentPackagingTests
{
    private static readonly string s_directory = Path.GetDirectoryName(AgentSocket.DefaultPath)!;

    [Fact]
    public void TheUnitKeepsTheSocketsDirectoryAndItsSettingsFileIsValid()
    {
        string[] unit = File.ReadAllLines(Path.Combine(Repository.Root, "eng/deb/rum-agent.service"));
        Assert.Contains($"RuntimeDirectory={Path.GetRelativePath("/run", s_directory)}", unit);
        Assert.Contains("RuntimeDirectoryPreserve=yes", unit);
        var sources = new SettingSources(AgentSettingsReader.Group);
        sources.AddFile(Path.Combine(Repository.Root, "eng/deb/agent.json"));
        Assert.Empty(sources.Errors);
    }

    [Fact]
    public void TheDaemonSetSharesTheNodesDirectoryAndHasNoKey()
    {
        V1PodSpec pod = Assert
            .Single(KubernetesYaml.LoadAllFromString(ManifestTests.Render("overlays/bare-metal")).OfType<V1DaemonSet>())
            .Spec.Template.Spec;
        V1Container agent = Assert.Single(pod.Containers);
        V1Volume volume = Assert.Single(pod.Volumes, static one => one.HostPath?.Path == s_directory);
        Assert.Contains(agent.VolumeMounts, mount => mount.Name == volume.Name && mount.MountPath == s_directory);
        Assert.DoesNotContain(pod.Volumes, static one => one.Secret is not null);

        var sources = new SettingSources(AgentSettingsReader.Group);
        sources.AddEnvironment(agent.Env.ToDictionary(static one => one.Name, static one => one.Value));
        var reader = new AgentSettingsReader(sources.Values);
        Assert.Equal(AgentSocket.DefaultPath, reader.Read().Socket);
        Assert.Empty(sources.Errors.Concat(reader.Errors));
    }
}

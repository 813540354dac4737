using System.Diagnostics;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The manifests in k8s/, as kubectl makes them of bases and overlays.</summary>
public sealed class ManifestTests
{
    [Theory]
    [InlineData("base")]
    [InlineData("overlays/dev")]
    [InlineData("overlays/bare-metal")]
    [InlineData("overlays/apps")]
    [InlineData("overlays/apps-device")]
    [InlineData("overlays/apps-accept")]
    [InlineData("overlays/apps-seccomp")]
    [InlineData("nodes")]
    [InlineData("userfaultfd")]
    public void AreWhole(string folder) => Assert.Empty(Manifests.Problems(Render(folder)));

    [Theory]
    [InlineData("base", "require", 1)]
    [InlineData("overlays/dev", "require", 1)]
    [InlineData("overlays/bare-metal", "require", 1)]
    [InlineData("overlays/apps", "require", 5)]
    [InlineData("overlays/apps-accept", "accept", 5)]
    public void EveryPodHasAKey(string folder, string security, int containers)
    {
        string yaml = Render(folder);
        Assert.Matches($@"name: RUM_SILO_SECURITY\s+value: {security}\n", yaml);
        Assert.Matches(@"name: RUM_SILO_KEY_FILE\s+value: /etc/rum-key/", yaml);
        Assert.Equal(containers, Regex.Count(yaml, @"name: RUM_KEY_FILE\s+value: /etc/rum-key/"));
        Assert.Equal(containers, Regex.Count(yaml, @"mountPath: /etc/rum-key\s+name: key\n"));
    }

    [Fact]
    public void TheSilosCanOnlyReadTheApiAndLeaveThePlaneToTheCouncil()
    {
        string yaml = Render("overlays/bare-metal");
        V1Role role = Assert.Single(KubernetesYaml.LoadAllFromString(yaml).OfType<V1Role>());
        Assert.Equal(["get", "list"], role.Rules.SelectMany(static rule => rule.Verbs).Distinct().Order());
        Assert.DoesNotContain("RUM_SILO_PLANE", yaml);
    }

    [Theory]
    [InlineData("replicas: 3", "replica: 3", "replica")]
    [InlineData("replicas: 3", "replicas: three", "three")]
    [InlineData(
        "    matchLabels:\n      app.kubernetes.io/name: rum-silo\n  serviceName",
        "    matchLabels:\n      app.kubernetes.io/name: silo\n  serviceName",
        "stateful set rum-silo: it selects no pod"
    )]
    [InlineData("serviceName: rum-silos", "serviceName: rum", "there is no service rum")]
    [InlineData(
        "        - mountPath: /tmp\n          name: tmp",
        "        - mountPath: /tmp\n          name: temporary",
        "there is no volume temporary"
    )]
    [InlineData("containerPort: 7480", "containerPort: 7481", "nobody listens at 7480")]
    [InlineData("RUM_SILO_MEMORY", "RUM_SILO_MEMROY", "RUM_SILO_MEMROY is no setting")]
    [InlineData("image: localhost/rum:", "image: rum:", "is not the image")]
    [InlineData("enableServiceLinks: false", "enableServiceLinks: true", "taken for settings")]
    public void AMistakeIsFound(string right, string wrong, string problem)
    {
        string yaml = Render("base");
        Assert.Contains(right, yaml);
        Assert.Contains(problem, string.Join('\n', Manifests.Problems(yaml.Replace(right, wrong))));
    }

    /// <summary>What kubectl makes of a folder. Skips the test where that isn't.</summary>
    internal static string Render(string folder)
    {
        Needs.Program("kubectl");
        using Process kubectl = Process.Start(
            new ProcessStartInfo("kubectl", ["kustomize", Path.Combine(Repository.Root, "k8s", folder)])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        Task<string> errors = kubectl.StandardError.ReadToEndAsync();
        string yaml = kubectl.StandardOutput.ReadToEnd();
        kubectl.WaitForExit();
        Assert.True(kubectl.ExitCode == 0, errors.Result);
        return yaml;
    }
}

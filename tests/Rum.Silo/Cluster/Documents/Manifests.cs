using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Documents;

/// <summary>
/// Finds what is wrong in manifests: fields and types by the client's strict reader, and what that doesn't see, names
/// that lead nowhere.
/// </summary>
internal static partial class Manifests
{
    /// <summary>What is wrong, a line each.</summary>
    public static IReadOnlyList<string> Problems(string yaml)
    {
        List<object> all;
        try
        {
            all = KubernetesYaml.LoadAllFromString(yaml, null, strict: true);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return [$"{e.Message} {e.InnerException?.Message}"];
        }
        (string Name, V1PodTemplateSpec Template)[] pods =
        [
            .. all.OfType<V1StatefulSet>().Select(static one => (one.Name(), one.Spec.Template)),
            .. all.OfType<V1Deployment>().Select(static one => (one.Name(), one.Spec.Template)),
        ];
        var found = new List<string>();
        foreach (V1StatefulSet set in all.OfType<V1StatefulSet>())
        {
            Select($"stateful set {set.Name()}", set.Spec.Selector.MatchLabels, set.Spec.Template);
            if (all.OfType<V1Service>().All(service => service.Name() != set.Spec.ServiceName))
                found.Add($"stateful set {set.Name()}: there is no service {set.Spec.ServiceName}");
        }
        foreach (V1Deployment deployment in all.OfType<V1Deployment>())
            Select($"deployment {deployment.Name()}", deployment.Spec.Selector.MatchLabels, deployment.Spec.Template);
        foreach (V1PodDisruptionBudget budget in all.OfType<V1PodDisruptionBudget>())
            Select(
                $"disruption budget {budget.Name()}",
                budget.Spec.Selector.MatchLabels,
                [.. pods.Select(static pod => pod.Template)]
            );
        foreach (V1NetworkPolicy policy in all.OfType<V1NetworkPolicy>())
            Select(
                $"network policy {policy.Name()}",
                policy.Spec.PodSelector.MatchLabels,
                [.. pods.Select(static pod => pod.Template)]
            );
        foreach (V1Service service in all.OfType<V1Service>())
        {
            Select($"service {service.Name()}", service.Spec.Selector, [.. pods.Select(static pod => pod.Template)]);
            int[] open =
            [
                .. pods.Where(pod => Fits(service.Spec.Selector, pod.Template))
                    .SelectMany(static pod => pod.Template.Spec.Containers)
                    .SelectMany(static one => one.Ports)
                    .Select(static port => port.ContainerPort),
            ];
            found.AddRange(
                service
                    .Spec.Ports.Where(port => !open.Contains(port.Port))
                    .Select(port => $"service {service.Name()}: nobody listens at {port.Port}")
            );
        }
        foreach ((string name, V1PodTemplateSpec template) in pods)
        {
            string[] volumes =
            [
                .. (template.Spec.Volumes ?? []).Select(static one => one.Name),
                .. all.OfType<V1StatefulSet>()
                    .Where(set => set.Name() == name)
                    .SelectMany(static set => set.Spec.VolumeClaimTemplates ?? [])
                    .Select(static one => one.Name()),
            ];
            string[] maps = [.. all.OfType<V1ConfigMap>().Select(static map => map.Name())];
            found.AddRange(
                (template.Spec.Volumes ?? [])
                    .Where(one => one.ConfigMap is { } map && !maps.Contains(map.Name))
                    .Select(one => $"{name}: there is no config map {one.ConfigMap.Name}")
            );
            // Else a service rum-kvs makes a variable RUM_KVS_PORT.
            if (template.Spec.EnableServiceLinks != false)
                found.Add($"{name}: variables of services would be taken for settings");
            foreach (V1Container container in template.Spec.Containers)
                found.AddRange(Problems(container, volumes).Select(problem => $"{name}: {problem}"));
        }
        return found;

        void Select(string who, IDictionary<string, string> selector, params V1PodTemplateSpec[] templates)
        {
            if (!templates.Any(template => Fits(selector, template)))
                found.Add($"{who}: it selects no pod");
        }
    }

    private static bool Fits(IDictionary<string, string> selector, V1PodTemplateSpec template) =>
        selector.All(label =>
            template.Metadata.Labels.TryGetValue(label.Key, out string? value) && value == label.Value
        );

    private static IEnumerable<string> Problems(V1Container container, string[] volumes)
    {
        foreach (V1VolumeMount mount in container.VolumeMounts.Where(mount => !volumes.Contains(mount.Name)))
            yield return $"there is no volume {mount.Name}";
        foreach (
            V1Probe? probe in (V1Probe?[])[container.StartupProbe, container.LivenessProbe, container.ReadinessProbe]
        )
        {
            if (probe is null)
                yield return "a probe is missing";
            else if (container.Ports.All(port => port.Name != probe.HttpGet.Port.Value))
                yield return $"there is no port {probe.HttpGet.Port.Value}";
        }
        if (!container.Image.StartsWith("localhost/rum:", StringComparison.Ordinal))
            yield return $"{container.Image} is not the image of make image";
        foreach (
            V1EnvVar variable in container.Env.Where(static variable =>
                Settings().IsMatch(variable.Name) && !s_variables.Contains(variable.Name)
            )
        )
            yield return $"{variable.Name} is no setting";
    }

    // The servers' settings are read from their source, so that this project needs no reference to them.
    private static readonly HashSet<string> s_variables =
    [
        .. SiloSetting.All.Select(static setting => setting.Variable),
        .. Of("kvs/KvsSetting.cs", "RUM_KVS_"),
        .. Of("s3/S3Setting.cs", "RUM_S3_"),
    ];

    private static IEnumerable<string> Of(string source, string prefix) =>
        from file in (string[])[source, "common/Servers/ServerSetting.cs"]
        from key in SettingKey().Matches(File.ReadAllText(Path.Combine(Repository.Root, "apps", file)))
        select prefix + key.Groups[1].Value.ToUpperInvariant().Replace('-', '_');

    [GeneratedRegex("^RUM_(SILO|KVS|S3)_")]
    private static partial Regex Settings();

    [GeneratedRegex("^ +\\(\\s*\"([a-z0-9-]+)\",\\s*\"", RegexOptions.Multiline)]
    private static partial Regex SettingKey();
}

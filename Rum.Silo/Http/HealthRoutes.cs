using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Silo.Http;

/// <summary>/rum/api/health and /rum/api/placement, which both dashboards read. Neither needs Orleans.</summary>
internal sealed class HealthRoutes(ClusterWatch watch, Membership membership, NameAccess? names)
{
    // A map has this many.
    private const int SegmentsMax = 16;

    public void Map(WebApplication app)
    {
        app.MapGet("/rum/api/health", (HttpContext context, CancellationToken aborted) =>
            RumPage.AnswerAsync(stop => HealthAsync(context, stop), HealthJson.Default.ClusterHealth, aborted)
        );
        app.MapGet("/rum/api/placement", async (ulong[] segment, CancellationToken aborted) =>
            segment.Length > SegmentsMax
                ? Results.Text($"at most {SegmentsMax} segments\n", statusCode: StatusCodes.Status400BadRequest)
                : await RumPage.AnswerAsync(stop => RingAsync(segment, stop), HealthJson.Default.RingPicture, aborted)
        );
    }

    private async Task<ClusterHealth> HealthAsync(HttpContext context, CancellationToken stop)
    {
        bool withNames = names?.Admits(context) == true;
        OverviewReport overview = await (withNames ? watch.LookWithNamesAsync(stop) : watch.LookAsync(stop));
        return ClusterHealth.Of(overview.Cluster);
    }

    private async Task<RingPicture> RingAsync(ulong[] segments, CancellationToken stop)
    {
        // This silo's view is only as current as its contact with the council.
        await watch.AskAsync<ViewAnswer>(new GetView(IfNewerThan: ulong.MaxValue), stop);
        var found = new List<SegmentDetails>();
        foreach (ulong segment in segments)
        {
            var answer = await watch.AskAsync<SegmentAnswer>(new ShowSegment(default, new SegmentId(segment)), stop);
            if (answer.Details is { } details)
                found.Add(details);
        }
        ClusterView view = membership.Map?.View
            ?? throw new CouncilUnreachableException("this silo has not joined yet");
        return RingPicture.Of(view, found);
    }
}

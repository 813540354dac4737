using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Playwright;
using Rum.Tests.Web;

namespace Rum.Tests;

/// <summary>The page for people, in a browser.</summary>
public sealed class PageTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private const string Name = "a <b> & 'ü'+.txt";

    private string _shared = "";

    [Fact]
    public async Task People_upload_read_share_and_delete()
    {
        Browser.Require();
        await using Browser browser = await Browser.OpenAsync(new Uri(fixture.Server.Url + "/_/"), ready: "#enter");
        browser.Page.Dialog += async (_, dialog) =>
        {
            _shared = dialog.Type == DialogType.Prompt ? dialog.DefaultValue : _shared;
            await dialog.AcceptAsync();
        };
        await UseAsync(browser, 1200, ColorScheme.Light);
        await UseAsync(browser, 360, ColorScheme.Dark);
    }

    private async Task UseAsync(Browser browser, int width, ColorScheme scheme)
    {
        IPage page = browser.Page;
        await page.SetViewportSizeAsync(width, 800);
        await page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await page.GotoAsync(fixture.Server.Url + "/_/");
        _shared = "";
        await page.FillAsync("#key", S3Process.Key);
        await page.FillAsync("#secret", "wrong");
        await page.ClickAsync("#enter button");
        await browser.UntilAsync("#trouble", text => text.Contains("signature"), "a wrong secret is named");
        await page.FillAsync("#secret", S3Process.Secret);
        await page.ClickAsync("#enter button");

        string bucket = $"page{width}";
        await page.FillAsync("#bucket", bucket);
        await page.ClickAsync("#create button");
        await page.ClickAsync($"#list .name:text-is('{bucket}')");
        await page.SetInputFilesAsync(
            "#files",
            new FilePayload
            {
                Name = Name,
                MimeType = "text/plain",
                Buffer = "hello"u8.ToArray(),
            }
        );
        await browser.UntilAsync("#list", text => text.Contains(Name) && text.Contains("5 B"), "the file is there");
        using AmazonS3Client client = fixture.Server.Client();
        Assert.Equal(
            Name,
            Assert
                .Single((await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket })).S3Objects)
                .Key
        );

        IDownload download = await page.RunAndWaitForDownloadAsync(() => page.ClickAsync("#list .name"));
        Assert.Equal("hello", await File.ReadAllTextAsync(await download.PathAsync()));
        await page.ClickAsync("#list button:text-is('Share')");
        await Eventually.Async(() => _shared.Length > 0, "a link is shown");
        using var anybody = new HttpClient();
        Assert.Equal("hello", await anybody.GetStringAsync(_shared));
        Assert.True(
            await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"),
            "it is wider than the window"
        );
        await page.ClickAsync("#list button:text-is('Delete')");
        await page.Locator("#nothing").WaitForAsync();
        Assert.Empty(browser.Complaints);
    }
}

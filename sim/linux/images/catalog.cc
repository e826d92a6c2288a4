#include "sim/linux/images/catalog.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>
#include <utility>

#include "nodes/base/json/json.h"
#include "sim/linux/images/tar_reader.h"

namespace plumbline::images {
namespace {

using nlohmann::json;
using Texts = std::vector<std::string>;

constexpr const char* kPlatform = "linux/amd64";
constexpr std::size_t kDigestDigits = 64;
constexpr int kManifestsMax = 1000;

// Tools write null for what is not set.
template <class Value>
Value member_of(const json& object, const char* name, Value otherwise = {}) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? otherwise : found->template get<Value>();
}

const json& part_of(const json& object, const char* name) {
  static const json missing;
  return object.contains(name) ? object.at(name) : missing;
}

std::string path_of_blob(const json& descriptor) {
  std::string digest = descriptor.at("digest");
  std::ranges::replace(digest, ':', '/');
  return "blobs/" + digest;
}

// Each form of an archive names a document by its digest.
std::string read_verified(const ReadDocument& read, const std::string& path) {
  const std::optional<std::string> text = read(path);
  if (!text) throw BadImage("it is damaged: " + path + " is missing");
  const std::string stem = std::filesystem::path(path).stem();
  if (stem.size() >= kDigestDigits && !digest_of(*text).ends_with(stem))
    throw BadImage("it is damaged: " + path + " does not have its digest");
  return *text;
}

// Of a configuration, or of the platform of a descriptor.
std::string platform_of(const json& facts) {
  const auto variant = member_of<std::string>(facts, "variant");
  return member_of<std::string>(facts, "os", "unknown") + "/" +
         member_of<std::string>(facts, "architecture", "unknown") +
         (variant.empty() || variant == "v1" ? "" : "/" + variant);
}

struct CatalogReader {
  // `read_one` adds the images that `image` stands for.
  void note_damage(ListedImage image, const auto& read_one) {
    try {
      return read_one();
    } catch (const BadImage& bad) {
      image.damage = bad.cause;
    } catch (const json::exception& error) {
      image.damage = std::string("it is damaged: ") + error.what();
    }
    images.push_back(std::move(image));
  }

  void add_image(ListedImage image, const std::string& configuration_path) {
    image.configuration = read_verified(read, configuration_path);
    if (image.platform.empty())
      image.platform = platform_of(parse_json_or_throw(image.configuration));
    images.push_back(std::move(image));
  }

  void add_index(const json& index, const Texts& names_above) {
    for (const json& descriptor : index.at("manifests")) {
      if (++manifests > kManifestsMax) throw BadImage("it has more than 1,000 manifests");
      // An archive has the index of all platforms, but often the blobs of only one.
      if (!names_above.empty() && !read(path_of_blob(descriptor))) continue;
      ListedImage image{names_above};
      image.names.push_back("@" + descriptor.at("digest").get<std::string>());
      const json& notes = part_of(descriptor, "annotations");
      const auto tag =
          member_of(notes, "io.containerd.image.name",
                    member_of<std::string>(notes, "org.opencontainers.image.ref.name"));
      if (!tag.empty())
        image.names.push_back(tag.find_first_of(":/") == tag.npos ? repository + ":" + tag : tag);
      if (descriptor.contains("platform")) image.platform = platform_of(descriptor["platform"]);
      note_damage(image, [&] { add_manifest(image, path_of_blob(descriptor)); });
    }
  }

  void add_manifest(ListedImage image, const std::string& path) {
    const json manifest = parse_json_or_throw(read_verified(read, path));
    if (manifest.contains("manifests")) return add_index(manifest, image.names);
    for (const json& layer : manifest.at("layers")) image.layers.push_back(path_of_blob(layer));
    add_image(std::move(image), path_of_blob(manifest.at("config")));
  }

  const ReadDocument& read;
  const std::string& repository;
  std::vector<ListedImage> images = {};
  int manifests = 0;
};

struct ImageName {
  explicit ImageName(std::string text) {
    if (const std::size_t at = text.find('@'); at != text.npos) {
      rest = text.substr(at);
      return;
    }
    const std::string first = text.substr(0, text.find('/'));
    if (first != text && (first.find_first_of(".:") != first.npos || first == "localhost"))
      text.erase(0, (registry = first).size() + 1);
    if (text.starts_with("library/")) text.erase(0, text.find('/') + 1);
    rest = with_tag(text);
  }

  bool operator==(const ImageName&) const = default;

  std::string registry;
  std::string rest;
};

bool is_for_hosts(const ListedImage& image) {
  return (image.platform + "/").starts_with(kPlatform + std::string("/"));
}

[[noreturn]] void refuse_all(const std::vector<ListedImage>& all) {
  const std::string remedy =
      std::string("pull or build it with --platform ") + kPlatform + ", and save it again";
  std::set<std::string> platforms;
  for (const ListedImage& image : all) {
    if (is_for_hosts(image) || image.platform.empty()) throw BadImage(image.damage, remedy);
    if (image.platform != "unknown/unknown") platforms.insert(image.platform);  // an attestation
  }
  if (platforms.empty()) throw BadImage("it has no image");
  throw BadImage("it is for " + joined(platforms) + ", but simulated hosts are " + kPlatform,
                 remedy);
}

}  // namespace

std::string joined(const std::set<std::string>& texts) {
  return texts | std::views::join_with(std::string(", ")) | std::ranges::to<std::string>();
}

std::string with_tag(const std::string& name) {
  return name.find(':', name.rfind('/') + 1) == name.npos ? name + ":latest" : name;
}

std::vector<ListedImage> list_images(const ReadDocument& read, const std::string& repository) {
  CatalogReader reader{read, repository};
  const auto saved = read("manifest.json"), index = read("index.json");
  if (!saved && !index) throw BadImage("it has neither manifest.json nor index.json");
  for (const json& one : parse_json_or_throw(saved.value_or("[]"))) {
    const ListedImage image{.names = member_of<Texts>(one, "RepoTags"),
                            .layers = member_of<Texts>(one, "Layers")};
    reader.note_damage(image, [&] { reader.add_image(image, one.at("Config")); });
  }
  if (index) reader.add_index(parse_json_or_throw(*index), {});
  return reader.images;
}

// Docker leaves out its default registry, and Podman adds one to each name.
std::vector<ListedImage> images_named(const std::vector<ListedImage>& all,
                                      const std::string& name) {
  const ImageName wanted(name);
  const auto is_wanted = [&](const std::string& text) {
    const ImageName own(text);
    return own.rest == wanted.rest &&
           (own.registry == wanted.registry || own.registry.empty() || wanted.registry.empty());
  };
  return all |
         std::views::filter([&](auto& one) { return std::ranges::any_of(one.names, is_wanted); }) |
         std::ranges::to<std::vector>();
}

// The platform comes first, because containerd gives the short name only to the image for the
// machine that has saved it. Of the variants of amd64, the lowest runs everywhere.
std::vector<ListedImage> best_images(const std::vector<ListedImage>& all, const std::string& name) {
  const auto is_exact = [&](const std::string& own) { return ImageName(own) == ImageName(name); };
  std::map<std::pair<bool, std::string>, std::vector<ListedImage>> by_rank;
  std::map<std::string, const ListedImage*> first;  // by configuration
  for (const ListedImage& image : all) {
    if (!is_for_hosts(image) || !image.damage.empty()) continue;
    auto& equals = by_rank[{std::ranges::none_of(image.names, is_exact), image.platform}];
    // Early releases of Docker 25 list the right layers only in manifest.json, which is first.
    const ListedImage* const same = first.emplace(image.configuration, &image).first->second;
    if (!std::ranges::contains(equals, image.configuration, &ListedImage::configuration))
      equals.push_back(*same);
  }
  if (by_rank.empty()) refuse_all(all);
  return by_rank.begin()->second;
}

Texts layer_digests_of(const std::string& configuration) {
  return member_of<Texts>(parse_json_or_throw(configuration).at("rootfs"), "diff_ids");
}

Image image_of(const std::string& configuration) {
  const json all = parse_json_or_throw(configuration);
  const json& own = part_of(all, "config");
  const json& check = part_of(own, "Healthcheck");
  const auto time = [&](const char* name) {
    return Duration{member_of<std::int64_t>(check, name)};
  };
  std::set<std::string> volumes;
  for (const auto& [path, unused] : member_of<json::object_t>(own, "Volumes"))
    volumes.insert(("/" / std::filesystem::path(path) / "").lexically_normal().parent_path());
  return {.digest = digest_of(configuration),
          .folder = "",
          .entrypoint = member_of<Texts>(own, "Entrypoint"),
          .command = member_of<Texts>(own, "Cmd"),
          .environment = member_of<Texts>(own, "Env"),
          .user = member_of<std::string>(own, "User"),
          .working_folder = member_of<std::string>(own, "WorkingDir"),
          .stop_signal = member_of<std::string>(own, "StopSignal"),
          .health_check = {member_of<Texts>(check, "Test"), time("Interval"), time("Timeout"),
                           time("StartPeriod"), member_of<int>(check, "Retries")},
          .volumes = {volumes.begin(), volumes.end()}};
}

}  // namespace plumbline::images

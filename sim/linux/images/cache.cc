#include "sim/linux/images/cache.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <string_view>
#include <system_error>

#include "nodes/base/json/json.h"
#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/descriptors/exec_words.h"
#include "sim/linux/images/file_tree.h"

namespace plumbline::images {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ListedImage, names, platform, configuration, layers, damage)

namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kDocumentBytesMax = 4 << 20;
// All names and documents of one archive, which stay in memory while it is listed.
constexpr std::size_t kListingBytesMax = 64 << 20;
// Tools write only a few small files, such as manifest.json, whose names are unlike a blob's.
constexpr std::int64_t kOtherBytesMax = 4 << 20;
constexpr std::int64_t kHeaderBytes = 512;
constexpr std::size_t kIdDigitsMin = 12;  // as engines print the id of an image

void require_of_cache(bool is_done, const fs::path& path) {
  if (!is_done) throw std::system_error(errno, std::generic_category(), path.string());
}

std::optional<std::string> read_document(const fs::path& path) {
  std::error_code error;
  if (fs::file_size(path, error) > kDocumentBytesMax) return std::nullopt;
  std::ifstream file(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

void write_document(const fs::path& path, const std::string& bytes) {
  require_of_cache((std::ofstream(path, std::ios::binary) << bytes << std::flush).good(), path);
}

// An empty folder for the one process that makes `result`. The next one clears what a killed one
// has left.
class Workplace {
 public:
  explicit Workplace(const fs::path& result)
      : folder(result.string() + ".work"),
        lock_(::open((result.string() + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644)) {
    require_of_cache(lock_.get() >= 0 && TEMP_FAILURE_RETRY(::flock(lock_.get(), LOCK_EX)) == 0,
                     result);
    fs::remove_all(folder);
    fs::create_directory(folder);
    // A user namespace can copy only the files of its own group.
    fs::permissions(folder, fs::perms::owner_all);
  }
  ~Workplace() {
    std::error_code ignored;
    fs::remove_all(folder, ignored);
  }

  void sync() const { require_of_cache(::syncfs(lock_.get()) == 0, folder); }

  const fs::path folder;

 private:
  Descriptor lock_;
};

std::string member_name(const fs::path& path) { return ("/" / path).lexically_normal(); }

// A layer or a configuration has a digest in its name, or is a tar file.
bool is_named_like_blob(const std::string& name) {
  constexpr int kDigits = 64;
  int digits = 0;
  for (const unsigned char letter : name) {
    digits = std::isxdigit(letter) != 0 ? digits + 1 : 0;
    if (digits == kDigits) return true;
  }
  return name.ends_with(".tar") || name.ends_with(".tar.gz");
}

bool begins_like_json(std::string_view bytes) {
  const std::size_t first = bytes.find_first_not_of("\xef\xbb\xbf \t\r\n");
  return first != bytes.npos && (bytes[first] == '{' || bytes[first] == '[') &&
         bytes.find('\0') == bytes.npos;
}

std::vector<ListedImage> list_archive(const fs::path& archive, bool is_named) {
  std::map<std::string, std::string> documents, links;
  std::size_t kept_bytes = 0;
  std::int64_t other_bytes = 0;
  TarTotal total;
  TarReader reader(archive, /*has_digest=*/false, total);
  while (const auto entry = reader.next()) {
    const std::string name = member_name(entry->path);
    if (!is_named_like_blob(name)) other_bytes += kHeaderBytes + entry->size;
    if (!is_named && other_bytes > kOtherBytesMax)
      throw BadImage("it has more than 4 MiB of other files; if it is an image, give its path");
    if (!entry->target.empty()) {
      const fs::path from = entry->is_hard_link ? fs::path() : fs::path(name).parent_path();
      kept_bytes += name.size() + (links[name] = member_name(from / entry->target)).size();
    } else if (entry->size <= kDocumentBytesMax) {
      if (const std::string bytes = reader.read(); begins_like_json(bytes))
        kept_bytes += name.size() + (documents[name] = bytes).size();
    }
    if (kept_bytes > kListingBytesMax)
      throw BadImage("it has more than 64 MiB of JSON and links", "save only the image");
  }
  // The old form of `docker save` has links for layers that are equal.
  const auto follow = [&](const std::string& path) {
    const std::string name = member_name(path);
    return links.contains(name) ? links.at(name) : name;
  };
  const auto read = [&](const std::string& path) {
    const auto found = documents.find(follow(path));
    return found == documents.end() ? std::nullopt : std::optional(found->second);
  };
  const std::string name = archive.filename();
  std::vector<ListedImage> images = list_images(read, name.substr(0, name.find(".t")));
  for (ListedImage& image : images) {
    for (std::string& layer : image.layers) layer = follow(layer);
  }
  return images;
}

// Returns a file for each layer. An archive has them in any order, and may allow no seeks.
std::map<std::string, fs::path> fetch_layers(const fs::path& source, const ListedImage& image,
                                             const fs::path& scratch) {
  std::map<std::string, fs::path> files;
  const bool is_layout = fs::is_directory(source);
  for (const std::string& layer : image.layers) {
    files.emplace(layer, is_layout ? fs::path(source.string() + member_name(layer))
                                   : scratch / ("layer" + std::to_string(files.size())));
  }
  if (is_layout) return files;
  TarTotal total;
  TarReader reader(source, /*has_digest=*/false, total);
  while (const auto entry = reader.next()) {
    if (const auto wanted = files.find(member_name(entry->path)); wanted != files.end())
      reader.copy_to(wanted->second);
  }
  return files;
}

void apply_verified(FileTree& tree, const fs::path& file, const std::string& name,
                    const std::string& digest) {
  try {
    if (!fs::is_regular_file(file)) throw BadImage("it is missing");
    if (tree.apply_layer(file) != digest) throw BadImage("it is damaged, and has another digest");
  } catch (const BadImage& bad) {
    throw BadImage("the layer " + name.substr(name.starts_with('/') ? 1 : 0) + ": " + bad.cause,
                   bad.remedy);
  }
}

// Returns false if the program is not installed, or fails.
bool run_to_file(std::vector<std::string> words, const fs::path& output) {
  const std::vector<char*> pointers = descriptors::pointers_to(words);
  posix_spawn_file_actions_t actions{};
  ::posix_spawn_file_actions_init(&actions);
  for (const int stream : {STDIN_FILENO, STDERR_FILENO})
    ::posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
  ::posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output.c_str(),
                                     O_WRONLY | O_CREAT | O_TRUNC, 0644);
  pid_t child = 0;
  const int error =
      ::posix_spawnp(&child, pointers[0], &actions, nullptr, pointers.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  int status = 0;
  return error == 0 && TEMP_FAILURE_RETRY(::waitpid(child, &status, 0)) == child && status == 0;
}

}  // namespace

Cache::Cache() {
  const char* const caches = std::getenv("XDG_CACHE_HOME");
  const char* const home = std::getenv("HOME");
  const bool has_caches = caches != nullptr && caches[0] == '/';
  if (!has_caches && home == nullptr)
    throw std::system_error(ENOENT, std::generic_category(), "$HOME");
  // The number is that of the format.
  folder_ = (has_caches ? fs::path(caches) : fs::path(home) / ".cache") / "plumbline/images-1";
  fs::create_directories(folder_);
  folder_ = fs::canonical(folder_);
}

fs::path Cache::place_of(const std::string& text, const char* suffix) const {
  const std::string digest = digest_of(text);
  return folder_ / (digest.substr(digest.find(':') + 1) + suffix);
}

std::vector<ListedImage> Cache::list(const fs::path& source, bool is_named) const {
  if (fs::is_directory(source)) {
    const auto read = [&](const std::string& path) {
      return read_document(source.string() + member_name(path));
    };
    return list_images(read, fs::canonical(source).filename());
  }
  struct stat file{};
  if (::stat(source.c_str(), &file) != 0 || !S_ISREG(file.st_mode))
    throw BadImage("it is no regular file");
  const fs::path memo = place_of(fs::absolute(source), ".list-2");
  const std::string version =
      dump_json(nlohmann::json{file.st_ino, file.st_size, file.st_mtim.tv_sec, file.st_mtim.tv_nsec,
                               file.st_ctim.tv_sec, file.st_ctim.tv_nsec});
  const nlohmann::json known = parse_json_text(read_document(memo).value_or(""));
  if (known.contains(version)) return known.at(version);
  const std::string refused = "refused " + version;
  if (!is_named && known.contains(refused)) throw BadImage(known.at(refused).get<std::string>());
  const auto remember = [&](const std::string& key, const nlohmann::json& value) {
    const Workplace work(memo);
    write_document(work.folder / "list", dump_json(nlohmann::json::object({{key, value}})));
    fs::rename(work.folder / "list", memo);
  };
  try {
    std::vector<ListedImage> images = list_archive(source, is_named);
    remember(version, images);
    return images;
  } catch (const BadImage& bad) {
    remember(refused, bad.cause);
    throw;
  }
}

std::optional<Image> Cache::find(const std::string& configuration) const {
  const std::string folder = place_of(configuration, "");
  if (!fs::exists(folder + kTableName) || !fs::exists(folder + kRootName)) return std::nullopt;
  Image image = image_of(configuration);
  image.folder = folder;
  return image;
}

Image Cache::unpack(const fs::path& source, const ListedImage& listed) const {
  if (const auto known = find(listed.configuration)) return *known;
  const fs::path place = place_of(listed.configuration, "");
  const Workplace work(place);
  if (const auto meanwhile = find(listed.configuration)) return *meanwhile;
  const std::vector<std::string> digests = layer_digests_of(listed.configuration);
  if (digests.size() != listed.layers.size())
    throw BadImage("it is damaged: its manifest and its configuration have different layers");
  const auto files = fetch_layers(source, listed, work.folder);
  FileTree tree(work.folder);
  for (std::size_t i = 0; i < digests.size(); ++i)
    apply_verified(tree, files.at(listed.layers[i]), listed.layers[i], digests[i]);
  const std::string result = work.folder / "image";
  fs::create_directory(result);
  write_document(result + kTableName, encode_table(tree.write(result + kRootName)));
  work.sync();
  fs::remove_all(place);
  fs::rename(result, place);
  return find(listed.configuration).value();
}

std::optional<Image> Cache::ask_engines(
    const std::string& name, ListedImage (*choose)(const std::vector<ListedImage>&)) const {
  const Workplace work(place_of(name, ".save"));
  const fs::path output = work.folder / "output";
  // For a name without a tag, Docker saves the images of all tags.
  const bool is_id = name.size() >= kIdDigitsMin && std::ranges::all_of(name, ::isxdigit);
  const std::string saved = is_id ? name : with_tag(name);
  for (const char* engine : {"docker", "podman"}) {
    if (!run_to_file({engine, "image", "inspect", "--format", "{{.Id}}", name}, output)) continue;
    // An id is not always the digest of the configuration.
    const fs::path memo = place_of(read_document(output).value_or(""), ".id");
    if (auto known = find(read_document(memo).value_or(""))) return known;
    if (!run_to_file({engine, "save", saved}, output))
      throw BadImage(std::string("`") + engine + " save " + saved + "` has failed",
                     "run it to see why");
    const ListedImage listed = choose(list_archive(output, /*is_named=*/true));
    Image image = unpack(output, listed);
    write_document(memo, listed.configuration);
    return image;
  }
  return std::nullopt;
}

}  // namespace plumbline::images

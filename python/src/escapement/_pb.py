# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Chtlc2NhcGVtZW50L3YxL3dvcmtlcnMucHJvdG8SDWVzY2FwZW1lbnQudjEiSAoSQXBwZW5kSXRlbXNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SGAoHY29tbWFuZBgCIAEoDFIHY29tbWFuZCIr"
    "ChNBcHBlbmRJdGVtc1Jlc3BvbnNlEhQKBWNvZGVzGAEgAygNUgVjb2RlcyJRChFSZWFkU3RyZWFtUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhYKBm9mZnNldBgDIAEoA1IG"
    "b2Zmc2V0IlsKElJlYWRTdHJlYW1SZXNwb25zZRIvCgVpdGVtcxgBIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "U3RyZWFtSXRlbVIFaXRlbXMSFAoFZW5kZWQYAiABKAhSBWVuZGVkIoIBCgpTdHJlYW1JdGVtEhAKA3J1"
    "bhgBIAEoDFIDcnVuEhIKBHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIU"
    "CgV2YWx1ZRgEIAEoDFIFdmFsdWUSHgoKY2hlY2twb2ludBgFIAEoDVIKY2hlY2twb2ludCJICghTaXRl"
    "Q2FsbBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBG5vZGUYAiABKAlSBG5vZGUSDgoCaWQYAyAB"
    "KAlSAmlkImwKD0V4Y2hhbmdlUmVxdWVzdBIrCgRjYWxsGAEgASgLMhcuZXNjYXBlbWVudC52MS5TaXRl"
    "Q2FsbFIEY2FsbBIYCgdjb250cm9sGAIgASgMUgdjb250cm9sEhIKBGRhdGEYAyABKAxSBGRhdGEiKAoQ"
    "RXhjaGFuZ2VSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkitgEKEENsYWltUnVuc1JlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEiwKBmxlYXNl"
    "cxgDIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBmxlYXNlcxISCgRsaXN0GAQgASgIUgRsaXN0EhQK"
    "BWFmdGVyGAUgASgMUgVhZnRlchIWCgZjb3BpZXMYBiADKAxSBmNvcGllcyJrChFDbGFpbVJ1bnNSZXNw"
    "b25zZRIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBWVuZGVkEioKBGhlbGQYAiAD"
    "KAsyFi5lc2NhcGVtZW50LnYxLkhlbGRSdW5SBGhlbGQiTwoHSGVsZFJ1bhIQCgNydW4YASABKAxSA3J1"
    "bhIYCgdjcmVhdGVkGAIgASgDUgdjcmVhdGVkEhgKB3JldHJpZXMYAyABKA1SB3JldHJpZXMiqgIKD1N5"
    "bmNTaXRlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2Ns"
    "dXN0ZXISFgoGc3RhdHVzGAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09m"
    "ZnNldBIhCgxmaWxlX3ZlcnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uEicKD3Rha2VzX2RlbGV0aW9ucxgG"
    "IAEoCFIOdGFrZXNEZWxldGlvbnMSGAoHZGVsZXRlZBgHIAMoBFIHZGVsZXRlZBIfCgtwdXJnZV9pbmRl"
    "eBgIIAEoBFIKcHVyZ2VJbmRleBIhCgxwdXJnZWRfaW5kZXgYCSABKARSC3B1cmdlZEluZGV4IoIBCgxT"
    "aXRlRGVsZXRpb24SFgoGbnVtYmVyGAEgASgEUgZudW1iZXISKgoEcnVucxgCIAMoCzIWLmVzY2FwZW1l"
    "bnQudjEuSGVsZFJ1blIEcnVucxIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudBIWCgZiZWZvcmUYBCABKANS"
    "BmJlZm9yZSKGAgoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASABKAhSBnJlc2VuZBIbCglmaWxl"
    "X25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEoCVILZmlsZVZlcnNpb24SGwoJ"
    "ZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUgASgJUglmaWxlRXJyb3ISIwoN"
    "cG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsEjkKCWRlbGV0aW9ucxgHIAMoCzIbLmVzY2Fw"
    "ZW1lbnQudjEuU2l0ZURlbGV0aW9uUglkZWxldGlvbnMiqwEKD09wZW5TaXRlUmVxdWVzdBIyCgZ3b3Jr"
    "ZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3RlchgCIAEo"
    "CVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0dGFjaGVk"
    "EhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEoCVIHcmVm"
    "dXNhbCL8BQoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFz"
    "a3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgF"
    "IAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoK"
    "Z2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZl"
    "bBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5M"
    "YWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVm"
    "YXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1"
    "bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSPwoNcHJldmlvdXNfZXhp"
    "dBgoIAEoCzIaLmVzY2FwZW1lbnQudjEuUHJvY2Vzc0V4aXRSDHByZXZpb3VzRXhpdBo5CgtMYWJlbHNF"
    "bnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjwKDlJlc291cmNl"
    "c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEaOwoNRGVmYXVs"
    "dHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIvEBCgtQcm9j"
    "ZXNzRXhpdBIYCgdjbHVzdGVyGAEgASgJUgdjbHVzdGVyEhgKB3Nlc3Npb24YAiABKARSB3Nlc3Npb24S"
    "FAoFY2F1c2UYAyABKA1SBWNhdXNlEhQKBWxpdmVkGAQgASgDUgVsaXZlZBIYCgdzdW1tYXJ5GAUgASgJ"
    "UgdzdW1tYXJ5EhYKBnJlcG9ydBgGIAEoCVIGcmVwb3J0EhIKBHRhc2sYByABKAlSBHRhc2sSFAoFcXVl"
    "dWUYCCABKAlSBXF1ZXVlEhAKA3J1bhgJIAEoDFIDcnVuEhQKBWZlbmNlGAogASgEUgVmZW5jZSKMAQoM"
    "T3BlblJlc3BvbnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SHwoLbWF4X3BheWxvYWQYAiABKA1S"
    "Cm1heFBheWxvYWQSGAoHY2x1c3RlchgDIAEoCVIHY2x1c3RlchInCg9kZWZhdWx0c19zdG9yZWQYHiAB"
    "KAhSDmRlZmF1bHRzU3RvcmVkIuEBChJTZXREZWZhdWx0c1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhJLCghkZWZhdWx0cxgCIAMoCzIvLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0"
    "LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgDIAEoDFIOZGVmYXVsdFJl"
    "Y29yZHMaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFs"
    "dWU6AjgBIhUKE1NldERlZmF1bHRzUmVzcG9uc2UigQMKDkRlY2xhcmVSZXF1ZXN0EhgKB3Nlc3Npb24Y"
    "ASABKARSB3Nlc3Npb24SMQoFZmlsZXMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRmlsZVIF"
    "ZmlsZXMSOwoJc2NoZWR1bGVzGAMgAygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIJc2No"
    "ZWR1bGVzEkEKBnF1ZXVlcxgEIAMoCzIpLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QuUXVldWVz"
    "RW50cnlSBnF1ZXVlcxIUCgVwcnVuZRgFIAEoCFIFcHJ1bmUSEgoEem9uZRgGIAEoCVIEem9uZRIYCgdj"
    "bHVzdGVyGAcgASgJUgdjbHVzdGVyEiMKDWFwcGx5X2NoYW5nZXMYCCABKAhSDGFwcGx5Q2hhbmdlcxo5"
    "CgtRdWV1ZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYK"
    "DFNjaGVkdWxlRmlsZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2No"
    "ZWR1bGVSZWNvcmQSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5h"
    "bWUiRwoPRGVjbGFyZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5n"
    "GAIgASgJUgdwZW5kaW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQu"
    "djEuQXR0YWNoSABSBmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgA"
    "UgZjcmVkaXQSKQoEcGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGly"
    "ZRgEIAEoCzIVLmVzY2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVmcmFtZSKwAwoKRnJvbUxl"
    "YWRlchI1CghhdHRhY2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQS"
    "MgoHcmVmdXNlZBgCIAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2ln"
    "bhgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5l"
    "c2NhcGVtZW50LnYxLkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEu"
    "UG9uZ0gAUgRwb25nEjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0"
    "aXJlZBI1CghmcmFnbWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnQS"
    "NgoJc2l0ZV9jYWxsGDIgASgLMhcuZXNjYXBlbWVudC52MS5TaXRlQ2FsbEgAUghzaXRlQ2FsbEIHCgVm"
    "cmFtZSIyCghGcmFnbWVudBISCgRkYXRhGAEgASgMUgRkYXRhEhIKBGxhc3QYAiABKAhSBGxhc3QigwMK"
    "BkF0dGFjaBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3Jl"
    "ZGl0GAMgASgLMhUuZXNjYXBlbWVudC52MS5DcmVkaXRSBmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNj"
    "YXBlbWVudC52MS5MZWFzZVIEaGVsZBIYCgdyZWNvcmRzGAUgASgIUgdyZWNvcmRzEhgKB2NsdXN0ZXIY"
    "BiABKAlSB2NsdXN0ZXISHAoJZnJhZ21lbnRzGBQgASgIUglmcmFnbWVudHMSLQoSaGVhcnRiZWF0X3Rp"
    "bWVvdXRzGCggASgIUhFoZWFydGJlYXRUaW1lb3V0cxI+Chthc3NpZ25lZF9oZWFydGJlYXRfdGltZW91"
    "dHMYKSABKAhSGWFzc2lnbmVkSGVhcnRiZWF0VGltZW91dHMSEgoEc2l0ZRgyIAEoCFIEc2l0ZRIdCgpz"
    "aXRlX2NhbGxzGDMgASgIUglzaXRlQ2FsbHMiTAoGQ3JlZGl0EhAKA2FueRgBIAEoDVIDYW55EhoKCGNy"
    "aXRpY2FsGAIgASgNUghjcml0aWNhbBIUCgVzbG90cxgDIAEoDVIFc2xvdHMikwIKBFBpbmcSEgoEc2Vu"
    "dBgBIAEoA1IEc2VudBISCgR3YWxsGAIgASgDUgR3YWxsEicKBHNhaWQYAyADKAsyEy5lc2NhcGVtZW50"
    "LnYxLlNhaWRSBHNhaWQSFAoFcGF1c2UYBCABKANSBXBhdXNlEhYKBmhlYWx0aBgFIAEoDVIGaGVhbHRo"
    "EiEKDGhlYWx0aF9jYXVzZRgGIAEoCVILaGVhbHRoQ2F1c2USHwoLbWVtb3J5X3VzZWQYByABKARSCm1l"
    "bW9yeVVzZWQSKQoQbWVtb3J5X2F2YWlsYWJsZRgIIAEoBFIPbWVtb3J5QXZhaWxhYmxlEh0KCnJvdW5k"
    "X3RyaXAYCSABKANSCXJvdW5kVHJpcCJMCgRTYWlkEhQKBWZlbmNlGAEgASgEUgVmZW5jZRIaCghwcm9n"
    "cmVzcxgCIAEoAVIIcHJvZ3Jlc3MSEgoEbm90ZRgDIAEoCVIEbm90ZSIICgZSZXRpcmUiSgoIQXR0YWNo"
    "ZWQSEgoEdGVybRgBIAEoBFIEdGVybRIqCgVlbmRlZBgCIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRS"
    "BWVuZGVkIncKB1JlZnVzZWQSLAoDd2h5GAEgASgOMhouZXNjYXBlbWVudC52MS5SZWZ1c2VkLldoeVID"
    "d2h5Ij4KA1doeRILCgdVTktOT1dOEAASDwoLTk9UX0xFQURJTkcQARIOCgpOT19TRVNTSU9OEAISCQoF"
    "RU5ERUQQAyJhCgZBc3NpZ24SDgoCYXQYASABKANSAmF0Ei0KBHJ1bnMYAiADKAsyGS5lc2NhcGVtZW50"
    "LnYxLkFzc2lnbm1lbnRSBHJ1bnMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyKeBwoKQXNzaWdubWVu"
    "dBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDZHVlGAMgASgDUgNkdWUS"
    "EgoEdGFzaxgEIAEoCVIEdGFzaxIUCgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoHYXR0ZW1wdBgGIAEoDVIH"
    "YXR0ZW1wdBIYCgd0aW1lb3V0GAcgASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxlGAggASgJUghzY2hlZHVs"
    "ZRIhCgxzY2hlZHVsZWRfYXQYCSABKANSC3NjaGVkdWxlZEF0EiAKC3RyYWNlcGFyZW50GAogASgJUgt0"
    "cmFjZXBhcmVudBIeCgpjaGVja3BvaW50GAsgASgMUgpjaGVja3BvaW50EjcKBG1ldGEYDCADKAsyIy5l"
    "c2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVzZXMYDSADKAsyIy5lc2Nh"
    "cGVtZW50LnYxLkFzc2lnbm1lbnQuVXNlc0VudHJ5UgR1c2VzEicKD2lkZW1wb3RlbmN5X2tleRgOIAEo"
    "DFIOaWRlbXBvdGVuY3lLZXkSHAoJZXhjbHVzaXZlGA8gASgIUglleGNsdXNpdmUSIAoMYXRfbW9zdF9v"
    "bmNlGBAgASgIUgphdE1vc3RPbmNlEh0KCmlucHV0X2Zyb20YESABKAxSCWlucHV0RnJvbRIrChFoZWFy"
    "dGJlYXRfdGltZW91dBgSIAEoA1IQaGVhcnRiZWF0VGltZW91dBIlCg5pbnB1dF9zY2hlZHVsZRgZIAEo"
    "CVINaW5wdXRTY2hlZHVsZRIhCgxzaGFyZWRfdHJhY2UYGiABKAhSC3NoYXJlZFRyYWNlEhYKBnRlbmFu"
    "dBgbIAEoCVIGdGVuYW50EiEKDHRlbmFudF9rbm93bhgcIAEoCFILdGVuYW50S25vd24SGwoJdGlja190"
    "aW1lGB0gASgDUgh0aWNrVGltZRIbCgl0aWNrX3pvbmUYHiABKAlSCHRpY2tab25lEh8KC3RpY2tfb2Zm"
    "c2V0GB8gASgRUgp0aWNrT2Zmc2V0GjcKCU1ldGFFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1"
    "ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgC"
    "IAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuRW5k"
    "ZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93YWxsGAIgASgDUghz"
    "ZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290V2FsbBIOCgJhdBgF"
    "IAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoHUmV0aXJlZCIvCgVMZWFzZRIQ"
    "CgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVuZGVkEhAKA3J1bhgBIAEo"
    "DFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5lc2NhcGVtZW50LnYxLkVu"
    "ZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwKCENBTkNFTEVEEAISDQoJ"
    "VElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4YASABKAxSA3J1bhIUCgVm"
    "ZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1lbnQudjEuUmVwb3J0Lk91"
    "dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghmaW5pc2hlZBgFIAEoA1II"
    "ZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByABKAlSBWVycm9yEhoKCHBh"
    "bmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkSLgoTaGVhcnRiZWF0X3Rp"
    "bWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUSCwoHVU5LTk9XThAAEg0K"
    "CVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JFVFJZX0FGVEVSEAQSCwoH"
    "U05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghDQU5DRUxFRBAJEg4KClVO"
    "UkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVudC52MS5SZXBvcnRSB3Jl"
    "cG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNwb25zZRISCgRsYXRlGAEg"
    "AygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoD"
    "cnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEYBCABKAxSBGRhdGEiFAoS"
    "Q2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIx"
    "CghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNo"
    "EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdh"
    "dHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygLMhMuZXNjYXBlbWVudC52"
    "MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVyEhIKBHRpbWUYAiABKANS"
    "BHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFSBWxldmVsEhIKBHRleHQY"
    "BSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USFAoFcXVldWUYBCAB"
    "KAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNlEhQKBWFnYWluGAEgASgI"
    "UgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIg"
    "ASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUg"
    "ASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwYByABKAxIAFIGY2FuY2Vs"
    "EhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZlbBItChFicm9hZGNhc3Rf"
    "dGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRlZBgWIAEoCUgAUglpbmhl"
    "cml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNSZXNwb25zZRIWCgZyZWNv"
    "cmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRsaXZlGAMgAygMUgRsaXZl"
    "EhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisKEWJyb2FkY2FzdF90YXJn"
    "ZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxSB3NldHRsZWQSHAoJdW5z"
    "ZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIoCgxDbG9zZVJlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIsEBCg5FbnF1ZXVlUmVxdWVz"
    "dBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlSC3RyYWNlcGFyZW50EisK"
    "BHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMKDXRyYWNlX2NvbnRleHQY"
    "HiABKAlSDHRyYWNlQ29udGV4dBIlCg5oYW5kbGVyX3RlbmFudBgfIAEoCVINaGFuZGxlclRlbmFudCKc"
    "AQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyAB"
    "KAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4K"
    "AmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSKNAQoPRW5xdWV1ZVJlc3BvbnNlEjYK"
    "CGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhpc3RpbmcSEgoEcnVu"
    "cxgCIAMoDFIEcnVucxIuChNyZWFkX2hhbmRsZXJfdGVuYW50GAMgASgIUhFyZWFkSGFuZGxlclRlbmFu"
    "dCJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndhaXRlchgCIAEoDFIGd2FpdGVyEiEK"
    "DHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVuUmVzcG9uc2USEAoDcnVuGAEgASgM"
    "UgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFzaxIQCgNrZXkYAiABKAlSA2tleRIW"
    "CgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSAoM"
    "V2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNzZXEY"
    "AyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASABKAsyGy5lc2NhcGVtZW50LnYxLldh"
    "dGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1Ymxpc2hlchIaCghmaW5pc2hlZBgD"
    "IAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVyGAEgASgMUgZmaWx0ZXIiNgoMTGlz"
    "dFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgCIAEoCFIEbW9yZSIQCg5DYW5jZWxS"
    "ZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRu"
    "YW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgUIAEoCzIdLmVzY2FwZW1lbnQudjEu"
    "RXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkIokBCg5FeHRlbmRlZFNpZ25hbBISCgRuYW1lGAEgASgJUgRu"
    "YW1lEhAKA2tleRgCIAEoCVIDa2V5EhQKBXN0YXJ0GAMgASgMUgVzdGFydBIWCgZzZW5kZXIYBCABKAxS"
    "BnNlbmRlchIjCg10cmFjZV9jb250ZXh0GAUgASgJUgx0cmFjZUNvbnRleHQiOAoOU2lnbmFsUmVzcG9u"
    "c2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIKDlVwZGF0ZVJlc3BvbnNl"
    "EhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIK"
    "BG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRSZXBseVJlc3BvbnNlEhQK"
    "BXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIYCgdhdHRl"
    "bXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9sbG93GAQgASgIUgZmb2xs"
    "b3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hS"
    "CHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSEAoD"
    "cnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9hZnRlchgFIAEoA1IKcmV0"
    "cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAKA3J1bhgCIAEoDFIDcnVu"
    "EhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0EhgKB2NvbW1hbmQYASAB"
    "KAxSB2NvbW1hbmQimwEKFk5hbWVkUmVzY2hlZHVsZVJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFwoH"
    "ZHVlX25vdxgCIAEoCFIGZHVlTm93EhQKBWRlbGF5GAMgASgDUgVkZWxheRIOCgJhdBgEIAEoA1ICYXQS"
    "GgoIcHJpb3JpdHkYBSABKAlSCHByaW9yaXR5EhQKBXF1ZXVlGAYgASgJUgVxdWV1ZSIUChJSZXNjaGVk"
    "dWxlUmVzcG9uc2UiYQoURWRpdFNjaGVkdWxlc1JlcXVlc3QSFgoGYWN0aW9uGAEgASgJUgZhY3Rpb24S"
    "MQoFZWRpdHMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRWRpdFIFZWRpdHMimQIKDFNjaGVk"
    "dWxlRWRpdBIOCgJpZBgBIAEoCVICaWQSFgoGZmllbGRzGAIgASgMUgZmaWVsZHMSEAoDcnVuGAMgASgM"
    "UgNydW4SNQoGcmVjb3JkGAQgASgLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIGcmVjb3Jk"
    "EiMKDXpvbmVfcmVzb2x2ZWQYBSABKAhSDHpvbmVSZXNvbHZlZBIhCgxvcHRpb25fZmxhZ3MYBiABKA1S"
    "C29wdGlvbkZsYWdzEikKEGV4cGxpY2l0X29wdGlvbnMYByADKAlSD2V4cGxpY2l0T3B0aW9ucxIlCg5o"
    "YW5kbGVyX3RlbmFudBgIIAEoCVINaGFuZGxlclRlbmFudCKAAQoVRWRpdFNjaGVkdWxlc1Jlc3BvbnNl"
    "EjcKB3Jlc3VsdHMYASADKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVzdWx0UgdyZXN1bHRzEi4K"
    "E3JlYWRfaGFuZGxlcl90ZW5hbnQYAiABKAhSEXJlYWRIYW5kbGVyVGVuYW50IpUCCg5TY2hlZHVsZVJl"
    "c3VsdBIYCgdvdXRjb21lGAEgASgJUgdvdXRjb21lEhIKBGNvZGUYAiABKA1SBGNvZGUSGAoHbWVzc2Fn"
    "ZRgDIAEoCVIHbWVzc2FnZRIqCgVmYXVsdBgEIAEoCzIULmVzY2FwZW1lbnQudjEuRmF1bHRSBWZhdWx0"
    "EhQKBWZpZWxkGAUgASgJUgVmaWVsZBIUCgVtb3ZlZBgGIAEoCFIFbW92ZWQSJwoPcHJldmlvdXNfdGVu"
    "YW50GAcgASgJUg5wcmV2aW91c1RlbmFudBI6Cgh3YXJuaW5ncxgIIAMoCzIeLmVzY2FwZW1lbnQudjEu"
    "U2NoZWR1bGVXYXJuaW5nUgh3YXJuaW5ncyI5Cg9TY2hlZHVsZVdhcm5pbmcSEgoEa2luZBgBIAEoCVIE"
    "a2luZBISCgR0ZXh0GAIgASgJUgR0ZXh0Iq8CChRSZWFkU2NoZWR1bGVzUmVxdWVzdBIOCgJpZBgBIAEo"
    "CVICaWQSGAoHdGVuYW50cxgCIAMoCVIHdGVuYW50cxIUCgV0YXNrcxgDIAMoCVIFdGFza3MSFgoGcXVl"
    "dWVzGAQgAygJUgZxdWV1ZXMSFgoGcHJlZml4GAUgASgJUgZwcmVmaXgSEgoEdGV4dBgGIAEoCVIEdGV4"
    "dBIbCglieV9wYXVzZWQYByABKAhSCGJ5UGF1c2VkEhYKBnBhdXNlZBgIIAEoCFIGcGF1c2VkEhgKB2Zh"
    "aWxpbmcYCSABKAhSB2ZhaWxpbmcSFAoFYWZ0ZXIYCiABKAlSBWFmdGVyEhQKBWxpbWl0GAsgASgNUgVs"
    "aW1pdBIYCgdyZWNvcmRzGAwgASgIUgdyZWNvcmRzImYKFVJlYWRTY2hlZHVsZXNSZXNwb25zZRI5Cglz"
    "Y2hlZHVsZXMYASADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlSW5mb1IJc2NoZWR1bGVzEhIKBG1v"
    "cmUYAiABKAhSBG1vcmUimAIKDFNjaGVkdWxlSW5mbxIOCgJpZBgBIAEoCVICaWQSGAoHdmVyc2lvbhgC"
    "IAEoBFIHdmVyc2lvbhISCgR0YXNrGAMgASgJUgR0YXNrEhQKBXF1ZXVlGAQgASgJUgVxdWV1ZRIWCgZ0"
    "ZW5hbnQYBSABKAlSBnRlbmFudBIWCgZwYXVzZWQYBiABKAhSBnBhdXNlZBIaCghkZWNsYXJlZBgHIAEo"
    "CFIIZGVjbGFyZWQSEgoEbmV4dBgIIAEoA1IEbmV4dBIeCgpkZWZpbml0aW9uGAkgASgMUgpkZWZpbml0"
    "aW9uEhYKBnJlY29yZBgKIAEoDFIGcmVjb3JkEhwKCWluaGVyaXRlZBgLIAEoDFIJaW5oZXJpdGVkMq0E"
    "CgdXb3JrZXJzEj8KBE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0GhsuZXNjYXBlbWVudC52"
    "MS5PcGVuUmVzcG9uc2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdvcmtlchoZLmVzY2FwZW1l"
    "bnQudjEuRnJvbUxlYWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52MS5SZXBvcnRSZXF1ZXN0"
    "Gh0uZXNjYXBlbWVudC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50EiAuZXNjYXBlbWVudC52"
    "MS5DaGVja3BvaW50UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlc3BvbnNlEjwKA1Nh"
    "eRIZLmVzY2FwZW1lbnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuU2F5UmVzcG9uc2USPwoE"
    "V2FpdBIaLmVzY2FwZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLldhaXRSZXNwb25z"
    "ZRJCCgVTdGVwcxIbLmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5TdGVw"
    "c1Jlc3BvbnNlEkIKBUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVlc3QaHC5lc2NhcGVtZW50"
    "LnYxLkNsb3NlUmVzcG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZhdWx0cxIhLmVzY2FwZW1l"
    "bnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1Jlc3BvbnNl"
    "EkgKB0RlY2xhcmUSHS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5E"
    "ZWNsYXJlUmVzcG9uc2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJl"
    "cXVlc3QaHi5lc2NhcGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQSGS5lc2NhcGVtZW50LnYx"
    "LlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3YWl0EhkuZXNjYXBlbWVu"
    "dC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/CgRMaXN0EhouZXNjYXBl"
    "bWVudC52MS5MaXN0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3BvbnNlEkIKBkNhbmNlbBIZ"
    "LmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2FuY2VsUmVzcG9uc2USRQoG"
    "U2lnbmFsEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5TaWduYWxS"
    "ZXNwb25zZRJBCgRMb2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBobLmVzY2FwZW1lbnQudjEu"
    "TG9nc1Jlc3BvbnNlMAEywwEKCVNjaGVkdWxlcxJaCg1FZGl0U2NoZWR1bGVzEiMuZXNjYXBlbWVudC52"
    "MS5FZGl0U2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQudjEuRWRpdFNjaGVkdWxlc1Jlc3BvbnNl"
    "EloKDVJlYWRTY2hlZHVsZXMSIy5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVsZXNSZXF1ZXN0GiQuZXNj"
    "YXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVzcG9uc2UyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVkdWxl"
    "EiAuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVs"
    "ZVJlc3BvbnNlMmkKD05hbWVkUnVuVXBkYXRlcxJWCgpSZXNjaGVkdWxlEiUuZXNjYXBlbWVudC52MS5O"
    "YW1lZFJlc2NoZWR1bGVSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVzcG9uc2UysgEK"
    "B1N0cmVhbXMSVAoLQXBwZW5kSXRlbXMSIS5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVxdWVzdBoi"
    "LmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXNwb25zZRJRCgpSZWFkU3RyZWFtEiAuZXNjYXBlbWVu"
    "dC52MS5SZWFkU3RyZWFtUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlc3BvbnNlMpAB"
    "CglSdW5Mb29rdXASPwoERmluZBIaLmVzY2FwZW1lbnQudjEuRmluZFJlcXVlc3QaGy5lc2NhcGVtZW50"
    "LnYxLkZpbmRSZXNwb25zZRJCCgVXYXRjaBIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0GhwuZXNj"
    "YXBlbWVudC52MS5XYXRjaFJlc3BvbnNlMqsBCg9Xb3JrZmxvd1VwZGF0ZXMSRQoGVXBkYXRlEhwuZXNj"
    "YXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5VcGRhdGVSZXNwb25zZRJRCgpB"
    "d2FpdFJlcGx5EiAuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVxdWVzdBohLmVzY2FwZW1lbnQudjEu"
    "QXdhaXRSZXBseVJlc3BvbnNlMqEBCgVTaXRlcxJLCghPcGVuU2l0ZRIeLmVzY2FwZW1lbnQudjEuT3Bl"
    "blNpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlc3BvbnNlEksKCFN5bmNTaXRlEh4u"
    "ZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVzcG9u"
    "c2UyXAoKU2l0ZUNsYWltcxJOCglDbGFpbVJ1bnMSHy5lc2NhcGVtZW50LnYxLkNsYWltUnVuc1JlcXVl"
    "c3QaIC5lc2NhcGVtZW50LnYxLkNsYWltUnVuc1Jlc3BvbnNlMlgKCVNpdGVDYWxscxJLCghFeGNoYW5n"
    "ZRIeLmVzY2FwZW1lbnQudjEuRXhjaGFuZ2VSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5FeGNoYW5nZVJl"
    "c3BvbnNlQjtaOWdpdGh1Yi5jb20vZXNjYXBlbWVudC1nby9zY2hlZHVsZXIvd29ya2VyL3JlbW90ZS9y"
    "ZW1vdGVwYmIGcHJvdG8z"
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
ClaimRunsRequest = _message("escapement.v1.ClaimRunsRequest")
ClaimRunsResponse = _message("escapement.v1.ClaimRunsResponse")
HeldRun = _message("escapement.v1.HeldRun")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SiteDeletion = _message("escapement.v1.SiteDeletion")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
NamedRescheduleRequest = _message("escapement.v1.NamedRescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ScheduleWarning = _message("escapement.v1.ScheduleWarning")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "Ch5lc2NhcGVtZW50L3B5dGhvbi9zdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1"
    "cxI5CgdkZXRhaWxzGAMgAygLMh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxz"
    "Ij8KDFN0YXR1c0RldGFpbBIZCgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIF"
    "dmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
